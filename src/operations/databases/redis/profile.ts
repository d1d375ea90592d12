import type { DataProfile } from '../profile.ts';
import { shell } from '../shell/script.ts';
import { redisBackup } from './backup.ts';
import { DISCOVER, LOGIN } from './login.ts';
import REDIS_STORAGE from './storage.sh?raw' with { type: 'text' };

/** Redis by itself and, where one runs in the pod, its Sentinel: that knows the term. */
const REDIS = `if echo "$server" | grep -q '^redis_mode:cluster'; then
  echo 'a Redis Cluster has a leader for each shard, which this profile does not know' >&2; exit 1
fi
echo "$server" && cli INFO replication || exit
${REDIS_STORAGE}
{ cli -p 26379 SENTINEL masters && cli -p 26379 INFO sentinel; } 2>/dev/null || true`;

/**
 * By itself SENTINEL FAILOVER loses what the old leader acknowledges until it hears of the new one. So writes are paused first, every
 * replica that Sentinel might choose has to have them all, and the old leader follows the new one before it serves again. The pause ends
 * by itself, whatever becomes of this script. https://redis.io/docs/latest/commands/client-pause/
 */
const HAND_OVER_REDIS = `sentinel() { cli -p 26379 SENTINEL "$@" 2>/dev/null; }
fail() { echo "$1" >&2; exit 1; }
within() { end=$(($(date +%s) + $1)); until $2; do [ "$(date +%s)" -lt $end ] || return 1; sleep 0.1; done; }
copied() {
  cli INFO replication | awk -F '[=,]' -v end="$written" -v known="$replicas" '
    /^slave[0-9]/ { all++; if ($6 == "online" && $8 + 0 >= end + 0) have++ }
    END { exit !(have > 0 && have == all && have >= known + 0) }'
}
moved() { new=$(sentinel get-master-addr-by-name "$name") && [ -n "$new" ] && [ "$new" != "$old" ]; }
name=$(sentinel masters | sed -n 2p)
old=$(sentinel get-master-addr-by-name "$name")
replicas=$(sentinel replicas "$name" | sed -n '/^flags$/{n;p;}' | grep -cx slave)
[ "$replicas" -gt 0 ] || fail 'its Sentinel knows no replica that is well'
[ "$(cli ROLE | sed -n 1p)" = master ] || fail 'it does not lead'
said=$(cli CLIENT PAUSE 30000 WRITE); [ "$said" = OK ] || fail "writes cannot be paused: $said"
written=$(cli ROLE | sed -n 2p)
said='not every replica has all that was written'
within 4 copied && said=$(sentinel failover "$name")
case $said in OK | INPROG*) ;; *) cli CLIENT UNPAUSE; fail "$said" ;; esac
within 22 moved || fail 'its Sentinel has promoted nobody'
cli REPLICAOF $new | grep -q ^OK && cli CLIENT UNPAUSE`;

/** A Sentinel counts every other that it has ever seen for the majority of a failover. */
const FORGET_REDIS = `cli -p 26379 SENTINEL RESET '*'`;

export const redis: DataProfile = {
  name: 'redis',
  images: ['redis', 'valkey'],
  unit: 'bytes',
  votes: false,
  discover: DISCOVER,
  observe: [
    {
      exec: { command: shell([...LOGIN, REDIS]) },
      facts: {
        role: { match: '^role:(\\w+)', map: { master: 'leader', slave: 'follower' } },
        term: { match: '^config-epoch\\s+(\\d+)' },
        received: { match: '^(?:slave_read_repl_offset|master_repl_offset):(\\d+)' },
        applied: { match: '^(?:slave_repl_offset|master_repl_offset):(\\d+)' },
        voters: { match: '^master0:.*,sentinels=(\\d+)' },
        persistent: { match: '^persistent:(\\w+)' },
        directory: { match: '^directory=(.+)' },
        version: { match: '^(?:redis|valkey)_version:(\\S+)' },
      },
    },
  ],
  // Sentinel chooses who follows.
  handOver: { exec: { command: shell([...LOGIN, HAND_OVER_REDIS]) } },
  forget: { exec: { command: shell([...LOGIN, FORGET_REDIS]) } },
  backup: redisBackup,
};
