# shellcheck shell=sh disable=SC2154
# Prints the paths of a MySQL server's relay log and its index, with a placeholder for the pod's name.
case $version in *MariaDB*) ;; *)
  sql --raw -e "SELECT 'relay', REPLACE(CONCAT(@@relay_log_basename, '|', @@relay_log_index), CONCAT('/', @@hostname, '-'), '/@host@-')" ;;
esac
