# shellcheck shell=sh disable=SC2154
# Prints where a member of a sharded cluster keeps its data. A router keeps none.
case $cluster_role in
  mongos) exit 0 ;;
  configsvr) default=/data/configdb ;;
  *) default=/data/db ;;
esac
dbpath=$(network='' setting --dbpath dbPath)
[ -e "${dbpath:=$default}/WiredTiger" ] || { echo "no data files were found in $dbpath" >&2; exit 1; }
row data dbpath "$dbpath"
case $configuration in /*) row uses 'configuration file' "$configuration" ;; esac
