import type { Command } from '../../backup-profile.ts';
import type { StoppedAccess } from '../../log-driver.ts';
import { budgeted, FREE_MEMORY } from '../../shell/budget.ts';
import { ROWS, shell } from '../../shell/script.ts';
import { type Flavor, loginTo } from '../client.ts';
import largeValues from './large-values.sh?raw' with { type: 'text' };
import tables from './tables.sh?raw' with { type: 'text' };
import temporaryServer from './temporary-server.sh?raw' with { type: 'text' };

/** Defines `find_largest`, `explain_error` and `find_fitting`. */
export const LARGE_VALUES: readonly string[] = [FREE_MEMORY, largeValues];

/** Builds a command that runs in the container of the running server. */
export const inServer = (flavor: Flavor, scripts: readonly string[], ...args: readonly string[]): Command =>
  shell([ROWS, ...loginTo(flavor), 'set -ef', tables, ...scripts], ...args);

/** Builds a command for one stage of a restore. `scripts` can use temporary-server.sh to work on the restored data. */
export const onFiles = (
  flavor: Flavor,
  stage: 'load' | 'replay' | 'password' | 'follow' | 'read',
  ...scripts: readonly string[]
): Command =>
  shell(
    [`set -e; flavor=${flavor} stage=${stage} LOCATIONS=$1 token=$2`, ROWS, ...budgeted(temporaryServer), ...scripts],
    '{locations}',
    '{token}',
  );

/** Where temporary-server.sh keeps its files. */
export const WORK = '/perdure-restore/mysql';

async function* firstLineOf(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of content) {
    const end = chunk.indexOf('\n');
    yield end < 0 ? chunk : chunk.subarray(0, end + 1);
    if (end >= 0) return;
  }
}

/** Gives a loader pod that has not loaded the backup its header, which every stage needs. */
export async function provideHeader(flavor: Flavor, access: Omit<StoppedAccess, 'stream'>): Promise<void> {
  const hasHeader = (await access.text(shell([`[ ! -s ${WORK}/header ] || echo yes`]))) !== '';
  if (!hasHeader) await access.feed(onFiles(flavor, 'load'), firstLineOf(access.backup()));
}
