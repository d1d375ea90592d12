import { type DataProfile, shell } from '../profile.ts';

const REDIS_PASSWORD = `[ -z "\${REDIS_PASSWORD:-}" ] || export REDISCLI_AUTH="\${REDISCLI_AUTH:-$REDIS_PASSWORD}"`;

/** Redis by itself and, where one runs in the pod, its Sentinel: that knows the term. */
const REDIS = `${REDIS_PASSWORD}
if redis-cli INFO server | grep -q '^redis_mode:cluster'; then
  echo 'a Redis Cluster has a leader for each shard, which this profile does not know' >&2; exit 1
fi
redis-cli INFO server && redis-cli INFO replication && (redis-cli -p 26379 SENTINEL masters 2>/dev/null || true)`;

const HAND_OVER_REDIS = `${REDIS_PASSWORD}
exec redis-cli -p 26379 SENTINEL FAILOVER "$(redis-cli -p 26379 SENTINEL masters | sed -n 2p)"`;
const SAVE_REDIS = `${REDIS_PASSWORD}\nexec redis-cli --rdb -`;
/** Where the official image keeps its data. */
const LOAD_REDIS = 'set -e; [ ! -e /data/dump.rdb ]; cat > /data/dump.rdb; sync';
const READ_REDIS = `${REDIS_PASSWORD}\nexec redis-cli --scan`;

export const redis: DataProfile = {
  name: 'redis',
  images: ['redis', 'valkey'],
  unit: 'bytes',
  votes: false,
  observe: [
    {
      exec: { command: ['sh', '-c', REDIS] },
      facts: {
        role: { match: '^role:(\\w+)', map: { master: 'leader', slave: 'follower' } },
        term: { match: '^config-epoch\\s+(\\d+)' },
        received: { match: '^(?:slave_read_repl_offset|master_repl_offset):(\\d+)' },
        applied: { match: '^(?:slave_repl_offset|master_repl_offset):(\\d+)' },
        version: { match: '^(?:redis|valkey)_version:(\\S+)' },
      },
    },
  ],
  // Sentinel chooses who follows.
  handOver: { exec: { command: shell(HAND_OVER_REDIS) } },
  backup: { save: shell(SAVE_REDIS), load: shell(LOAD_REDIS), read: shell(READ_REDIS) },
};
