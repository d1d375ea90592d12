# shellcheck shell=sh disable=SC2153,SC2154,SC2086
# Puts the files in $copy in the place of the empty database in $target. The chart's configuration files stay, and get the
# source's settings and rules. `convert` upgrades the copy, if the major version changes.
as_owner "$target"
preloaded=''
modules=$(pg_config --pkglibdir 2>/dev/null) || modules=$(dirname "$(command -v postgres)")/../lib
for library in $(printf '%s\n' "$PRELOADED" | tr -d "\"'" | tr , ' '); do
  library=${library##*/}
  [ ! -e "$modules/${library%.so}.so" ] || preloaded=${preloaded:+$preloaded,}$library
done
rm -f "$copy/postgresql.conf" "$copy/pg_hba.conf" "$copy/pg_ident.conf" "$copy/postmaster.pid"
preloading="shared_preload_libraries = '$preloaded'"
convert "$major" "$copy" "$copy" "$SUPERUSER" "$(printf '%s\n' "$SHARED_SETTINGS" "$preloading")"

remove() { case $2 in postgresql.auto.conf) rm "$1" ;; *.conf) ;; *) rm -rf "$1" ;; esac; }
bring() { mv -f "$1" "$target/"; }
each_entry "$target" remove
each_entry "$copy" bring
rm -rf "$copy"
cd "$target" || exit 1

if [ -w postgresql.conf ]; then
  echo '# The settings of the server that this database was migrated from.' >>postgresql.conf
  printf '%s\n' "$SETTINGS" "$preloading" | while IFS= read -r line; do
    # Leave out what the new server rejects, such as a removed parameter or a missing locale.
    printf '%s\n' "$line" >"$work/trial.conf"
    if $as postgres -C port -D "$target" -c config_file="$work/trial.conf" >/dev/null 2>&1; then printf '%s\n' "$line"; fi
  done >>postgresql.conf
fi
if [ -w pg_hba.conf ]; then
  # The chart's probes and scripts rely on its rules for the socket.
  local_rules=$(grep '^local' pg_hba.conf) || :
  printf '%s\n' "$local_rules" '# The rules of the server that this database was migrated from.' "$RULES" >pg_hba.conf
fi
[ ! -w pg_ident.conf ] || printf '%s\n' "$MAPPINGS" >>pg_ident.conf

# Until finish.sh has run, the migration may be undone. So the server must not consume or archive anything.
kept=$(grep -sviE '^ *(synchronous_standby_names|primary_conninfo|primary_slot_name|archive_(mode|command|library)) *=' postgresql.auto.conf) || :
{ printf '%s\n' "$kept"; printf '%s = 0 # perdure migrate\n' archive_mode $WORKERS; } >postgresql.auto.conf
rm -f perdure-superuser
[ "${POSTGRES_USER:-postgres}" = "$SUPERUSER" ] || printf '%s\n' "$SUPERUSER" >perdure-superuser
[ "$(id -u)" != 0 ] || chown "$user:$group" postgresql.auto.conf perdure-superuser 2>/dev/null || :
flush .
