#!/bin/sh
# A proxy for a program of the old version. serve.sh runs the real program.
cd /perdure-upgrade || exit 1
rm -f status
printf '%s\n' "$PERDURE_OLD_DATA" "${0##*/}" "$@" >request.new
mv request.new request
until [ -e status ]; do sleep 0.1; done
cat output
exit "$(cat status)"
