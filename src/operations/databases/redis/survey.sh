# shellcheck shell=sh disable=SC2154
aof=$(setting appendfilename "${PERDURE_AOF:-}")
aofDirectory=$(setting appenddirname "${PERDURE_AOF_DIRECTORY:-}")
row data rdb "$directory/${rdb:-dump.rdb}"
row data aof "$directory/${aof:-appendonly.aof}"
row data aof-directory "$directory/${aofDirectory:-appendonlydir}"
case $server in *_mode:cluster*)
  nodes=$(setting cluster-config-file "${PERDURE_NODES:-}")
  case $nodes in /*) ;; *) nodes=$directory/${nodes:-nodes.conf} ;; esac
  row data nodes "$nodes" ;;
esac
# Other servers in this container show their port in their process title.
read -r own_mount </proc/self/mountinfo || :
own_port=$(field "$server" tcp_port)
set +f
for process in /proc/[0-9]*; do
  title='' mount=''
  { read -r mount <"$process/mountinfo" && read -r title _ <"$process/comm"; } 2>/dev/null || continue
  case $mount:$title in "$own_mount":redis-server | "$own_mount":valkey-server) ;; *) continue ;; esac
  { read -r title address mode <"$process/cmdline"; } 2>/dev/null || :
  case "$title $address $mode" in
    *sentinel* | *":$own_port "*) ;;
    *-server\ *:[0-9]*) row altered "the server on port ${address##*:}" "only the one on port $own_port is saved" ;;
  esac
done
set -f
row owner "$(sed -n 's/^[UG]id:[[:space:]]*\([0-9]*\).*/\1/p' "/proc/$(field "$server" process_id)/status" 2>/dev/null | tr '\n' : | sed 's/:$//')"
row state "$(field "$(cli INFO replication)" master_repl_offset)"
row bytes "$(field "$(cli INFO memory)" used_memory)"
[ -z "$configuration" ] || row uses 'configuration file' "$configuration"
acl=$(setting aclfile)
case $acl in
  /*) row uses 'ACL file' "$acl" ;;
  ?*) row uses 'ACL file' "$directory/$acl" ;;
  *) cli ACL USERS 2>/dev/null | while read -r user; do
    case $user in default | '' | *' '*) ;; *) row missing "ACL user $user" 'an RDB file holds no users; one that is not in the configuration is lost' ;; esac
  done ;;
esac
