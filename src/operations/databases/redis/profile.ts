import { SAFETY_FACTS } from '../../base/member-facts.ts';
import type { DataProfile } from '../profile.ts';
import { shell } from '../shell/script.ts';
import { redisBackup } from './backup.ts';
import HAND_OVER_REDIS from './hand-over.sh?raw' with { type: 'text' };
import { CONVENTIONS } from './images.ts';
import { DISCOVER, LOGIN } from './login.ts';
import { derive } from './replication.ts';
import { SAVE_BEFORE_STOP } from './save-before-stop.ts';
import { SERVICE } from './service.ts';
import REDIS_STORAGE from './storage.sh?raw' with { type: 'text' };
import { whyDiscarded, whyUnreadable } from './template.ts';
import WRITES from './writes.sh?raw' with { type: 'text' };

/** Queries Redis, and the pod's Sentinel if there is one. The Sentinel's config epoch serves as the leadership term. */
const REDIS = `echo "$server"
case $server in *_mode:cluster* | *_mode:sentinel*) exit 0 ;; esac
info=$(cli INFO) || exit
printf '%s\\n' "$info"
${CONVENTIONS}
${REDIS_STORAGE}
${WRITES}
${SERVICE}
cli PUBSUB NUMSUB __sentinel__:hello 2>/dev/null | { read -r _; read -r count; echo "watchers:$count"; }
{ masters=$(cli -p 26379 SENTINEL masters) && printf '%s\\n' "$masters" && cli -p 26379 INFO sentinel &&
  echo "ckquorum:$(cli -p 26379 SENTINEL CKQUORUM "$(printf '%s\\n' "$masters" | sed -n 2p)")"; } 2>/dev/null || true`;

/**
 * Resets the pod's Sentinel, so that it forgets removed Sentinels. Without a reset, it counts every Sentinel it has
 * ever seen when it computes the majority for a failover.
 */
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
        // Valkey also reports a redis_version, which is always 7.2.4.
        version: { match: '^(?:valkey_version|redis_version(?![\\s\\S]*^valkey_version)):(\\S+)' },
        profile: {
          match: '^(?:redis|server)_mode:(\\w+)',
          map: { cluster: 'redis-cluster', sentinel: 'redis-sentinel' },
        },
      },
    },
  ],
  derive,
  whyUnreadable,
  whyDiscarded,
  reports: SAFETY_FACTS,
  requires: ['received'],
  // The command takes no `{candidate}`, because Sentinel chooses the new leader.
  handOver: { exec: { command: shell([...LOGIN, HAND_OVER_REDIS]) } },
  forget: { exec: { command: shell([...LOGIN, FORGET_REDIS]) } },
  saveBeforeStop: SAVE_BEFORE_STOP,
  backup: redisBackup,
};
