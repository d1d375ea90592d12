#!/bin/sh
# convert.sh installs this script under the names of the old PostgreSQL version's programs, such as pg_ctl. It forwards
# each call to serve.sh, which runs the real program in the old image's container.
cd /perdure-upgrade || exit 1
rm -f status
printf '%s\n' "$PERDURE_OLD_DATA" "${0##*/}" "$@" >request.new
mv request.new request
until [ -e status ]; do sleep 0.02; done
cat output
exit "$(cat status)"
