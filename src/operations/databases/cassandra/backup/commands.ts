import type { Command } from '../../backup-profile.ts';
import { CREDENTIALS, JAVA, ROWS, shell } from '../../shell/script.ts';
import tool from '../nodetool.sh?raw' with { type: 'text' };
import server from '../server.sh?raw' with { type: 'text' };
import durableWrite from './durable-write.sh?raw' with { type: 'text' };
import layout from './layout.sh?raw' with { type: 'text' };
import script from './snapshot.sh?raw' with { type: 'text' };
import survey from './survey.sh?raw' with { type: 'text' };
import unpacking from './unpack.sh?raw' with { type: 'text' };

export const SURVEY: Command = shell([ROWS, JAVA, server, survey]);
export const LAYOUT: Command = shell([JAVA, server, layout]);

/** Builds a nodetool command that has no time limit. */
export const nodetool = (...args: readonly string[]): Command => shell([CREDENTIALS, JAVA, server, tool], '0', ...args);

export const DURABLE_WRITE: Command = shell([
  ROWS,
  CREDENTIALS,
  JAVA,
  server,
  'ask() (set -- 0 "$@"',
  tool,
  ')',
  durableWrite,
]);

export const snapshot = (
  action: 'begin' | 'list' | 'skipped' | 'pack' | 'remove',
  tag: string,
  directories: readonly string[],
): Command => shell([script], action, tag, ...directories);

export const unpack = (directory: number): Command => shell([ROWS, unpacking], '{locations}', `data-${directory}`);
