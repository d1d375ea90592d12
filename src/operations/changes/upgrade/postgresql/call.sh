#!/bin/sh
# Stands in for a program of the old version, which serve.sh runs.
cd /perdure-upgrade || exit 1
rm -f status
printf '%s\n' "$PERDURE_OLD_DATA" "${0##*/}" "$@" >request.new
mv request.new request
until [ -e status ]; do sleep 0.1; done
cat output
exit "$(cat status)"
