import type { DataCopies } from '../../restart/driver.ts';
import { shell } from '../../shell/script.ts';
import { LOGIN } from '../login.ts';
import COPIES from './copies.sh?raw' with { type: 'text' };
import HOLD_REPLICA from './hold-replica.sh?raw' with { type: 'text' };
import REDIS_SETTINGS from './redis-settings.sh?raw' with { type: 'text' };

const NEEDS = `unknown() { :; }
needs() { shift; for tool; do command -v "$tool" >/dev/null || { echo "the image has no $tool" >&2; exit 1; }; done; }`;

const run = (...args: readonly string[]): readonly string[] =>
  shell([...LOGIN, NEEDS, REDIS_SETTINGS, COPIES], ...args);

export const copies: DataCopies = {
  keep: (name) => run('keep-copy', name),
  source: (path) => run('data-source', path),
  returnFiles: (path, source) => run('return-files', path, source),
  holdFollower: (seconds) => shell([...LOGIN, NEEDS, REDIS_SETTINGS, HOLD_REPLICA], 'hold-follower', `${seconds}`),
  putBack: (path) => run('put-back', path),
};
