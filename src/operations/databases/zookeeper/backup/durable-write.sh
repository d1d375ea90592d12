# shellcheck shell=sh disable=SC2154,SC2016
# Opens a session with $1 and closes it with $2. Both are transactions, which a quorum syncs to its log before the reply,
# and neither changes a znode.
case $(setting forceSync)$(argument 's/^-Dzookeeper\.forceSync=//p') in
  *no*) row unknown 'forceSync is off, so no write is durable'; exit 0 ;;
esac
zxid() { talk 'printf srvr >&3 && cat <&3' | sed -n 's/^Zxid: //p'; }
# A busy server may not answer within the time limit of `talk`.
for _ in 1 2 3 4 5; do
  before=$(zxid)
  talk "printf '$1' >&3 && head -c 41 <&3 && printf '$2' >&3 && cat <&3" >/dev/null || continue
  after=$(zxid)
  if [ -n "$before" ] && [ "$((${after:-0}))" -gt "$((before))" ]; then
    row detail 'it committed a session to the transaction log'
    exit 0
  fi
done
row unknown 'a new session did not reach the transaction log, as is the case with local sessions'
