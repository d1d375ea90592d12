# shellcheck shell=sh disable=SC2154
case $server in *_mode:cluster*) echo 'this profile cannot back up a Redis Cluster' >&2; exit 1 ;; esac
field() { printf '%s\n' "$1" | tr -d '\r' | sed -n "s/^$2://p"; }
# setting NAME DEFAULT: CONFIG may be disabled.
setting() { value=$(cli CONFIG GET "$1" 2>/dev/null | sed -n 2p); printf '%s\n' "${value:-$2}"; }
directory=$(setting dir "$(readlink "/proc/$(field "$server" process_id)/cwd")")
[ -n "$directory" ] || { echo 'cannot find the data directory: CONFIG GET is disabled' >&2; exit 1; }
directory=${directory%/}
row data rdb "$directory/$(setting dbfilename dump.rdb)"
row data aof "$directory/$(setting appendfilename appendonly.aof)"
row data aof-directory "$directory/$(setting appenddirname appendonlydir)"
row state "$(field "$(cli INFO replication)" master_repl_offset)"
row bytes "$(field "$(cli INFO memory)" used_memory)"
configuration=$(field "$server" config_file)
[ -z "$configuration" ] || row uses 'configuration file' "$configuration"
acl=$(setting aclfile '')
case $acl in
  /*) row uses 'ACL file' "$acl" ;;
  ?*) row uses 'ACL file' "$directory/$acl" ;;
  *) cli ACL USERS 2>/dev/null | while read -r user; do
    case $user in default | '' | *' '*) ;; *) row missing "ACL user $user" 'an RDB file holds no users; one that is not in the configuration is lost' ;; esac
  done ;;
esac
