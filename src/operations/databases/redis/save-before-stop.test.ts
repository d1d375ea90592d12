import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import SCRIPT from './save-before-stop.sh?raw' with { type: 'text' };

/** A server from before Redis 6.2, which cannot pause writes. */
const CLIENT = `cli() {
  case $1 in
    BGSAVE) echo "$REPLY" ;;
    INFO) printf '%s\\n' rdb_bgsave_in_progress:0 aof_rewrite_in_progress:0 rdb_changes_since_last_save:1 "rdb_last_bgsave_status:$STATUS" ;;
  esac
}`;
const BUSY = 'ERR Background save already in progress';
const save = (REPLY, STATUS) =>
  `${execFileSync('sh', ['-c', `${CLIENT}\n${SCRIPT}`], { env: { ...process.env, REPLY, STATUS }, stdio: 'pipe' })}`;

it('accepts a save that the server has begun by itself, if it succeeds', () => {
  expect(save(BUSY, 'ok')).toBe('saved\n');
  expect(() => save(BUSY, 'err')).toThrow(/^BGSAVE failed/m);
  expect(() => save('ERR unknown command', 'ok')).toThrow(/^BGSAVE failed/m);
});
