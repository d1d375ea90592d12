# shellcheck shell=sh disable=SC2034
# Unpacks a snapshot so that its SSTables become the node's live data. $1 lists the paths that the backup recorded. $2
# selects the data directory from that list (see `location` in ../../shell/locations.sh).
set -e
LOCATIONS=$1
directory=$(location "$2")
mkdir -p "$directory"
cd "$directory"
# Leave out the tables that hold the addresses of the source's nodes. Otherwise the restored copy would contact those
# nodes.
tar -xf - --anchored --exclude='system/peer*' --exclude='system/repairs-*' --exclude='*/manifest.json' --exclude='*/schema.cql' \
  --transform='s|^\([^/]*/[^/]*\)/snapshots/[^/]*|\1|'
