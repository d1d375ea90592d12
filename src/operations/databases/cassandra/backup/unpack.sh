# shellcheck shell=sh disable=SC2034
# Makes the SSTables of a snapshot the live ones. Arguments: the survey's locations, and the role of the data directory.
set -e
LOCATIONS=$1
directory=$(location "$2")
mkdir -p "$directory"
cd "$directory"
# These tables have the addresses of the source's nodes, which the copy would contact.
tar -xf - --anchored --exclude='system/peer*' --exclude='system/repairs-*' --exclude='*/manifest.json' --exclude='*/schema.cql' \
  --transform='s|^\([^/]*/[^/]*\)/snapshots/[^/]*|\1|'
