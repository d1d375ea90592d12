import type { DataCopies } from '../../restart/driver.ts';
import { shell } from '../../shell/script.ts';
import { infoOf } from '../info.ts';
import { LOGIN } from '../login.ts';
import COPIES from './copies.sh?raw' with { type: 'text' };
import HOLD_REPLICA from './hold-replica.sh?raw' with { type: 'text' };
import { loadedDataOf } from './loaded-data.ts';
import REDIS_SETTINGS from './redis-settings.sh?raw' with { type: 'text' };

const NEEDS = `unknown() { :; }
needs() { shift; for tool; do command -v "$tool" >/dev/null || { echo "the image has no $tool" >&2; exit 1; }; done; }`;

const run = (...args: readonly string[]): readonly string[] =>
  shell([...LOGIN, NEEDS, REDIS_SETTINGS, COPIES], ...args);

const inspect: DataCopies['inspect'] = async (exec, path) => {
  const facts = infoOf(await exec(run('data-source', path)));
  const loaded = loadedDataOf(facts);
  // The server's next save or rewrite replaces the files that it has loaded, so a match is recorded for this process.
  // A full or read-only volume cannot record it. The next inspection then compares the files again.
  if (loaded.files === 'kept' && facts.get('confirmed') === 'no')
    await exec(shell(['touch "$1" 2>/dev/null || :'], `${path}/loaded-by-${facts.get('run_id')}`));
  return loaded;
};

export const copies: DataCopies = {
  keep: (name) => run('keep-copy', name),
  inspect,
  returnFiles: (path, source) => run('return-files', path, source),
  holdFollower: (seconds) => shell([...LOGIN, NEEDS, REDIS_SETTINGS, HOLD_REPLICA], 'hold-follower', `${seconds}`),
  putBack: (path) => run('put-back', path),
};
