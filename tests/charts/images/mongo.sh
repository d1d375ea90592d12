#!/bin/sh
# Follows the documented contract of the official mongo image, as far as the chart uses it.
set -eu
case "$1" in -*) set -- mongod "$@" ;; esac
[ "$1" = mongod ] || exec "$@"
if [ ! -e /data/db/WiredTiger ]; then
  mongod --fork --logpath /tmp/init.log --bind_ip 127.0.0.1 --port 27000
  mongosh --quiet --port 27000 admin --eval \
    'db.createUser({ user: process.env.MONGO_INITDB_ROOT_USERNAME, pwd: process.env.MONGO_INITDB_ROOT_PASSWORD, roles: ["root"] })'
  mongod --shutdown
fi
exec "$@" --auth
