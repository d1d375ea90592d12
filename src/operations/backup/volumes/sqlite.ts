// Copies and checks the SQLite databases on a mover's volumes, which are recognized by their header.
import { counted, listed } from '../../base/text.ts';
import { compact } from '../../databases/shell/script.ts';
import type { Mover } from '../../movers/mover.ts';
import { SCRATCH, VOLUMES } from '../../movers/mover-pod.ts';
import { rowsOf } from '../../workload/transfer/member.ts';
import type { Outcome } from '../proof/contents.ts';
import checkScript from './check-sqlite.sh?raw' with { type: 'text' };
import copyScript from './copy-sqlite.pl?raw' with { type: 'text' };

/** The copies may take a quarter of the node's free space, and half of the mover's limit, beyond which it is evicted. */
const COPY = `set -e; shift
command -v perl >/dev/null || { echo "the mover's image has no perl" >&2; exit 1; }
mkdir -p "$3"
room=$(($(stat -f -c '%a * %S' "$3") / 4))
[ -z "$4" ] || [ "$room" -lt $(($4 / 2)) ] || room=$(($4 / 2))
LC_ALL=C perl -e "$1" "$2" "$3" "$room" || { rm -rf "$3"; exit 1; }`;

/**
 * Makes consistent copies of a live volume's databases, which `saveArchive` then saves in their place. Returns those
 * that could not be copied. `limit` is the mover's limit of ephemeral storage, in bytes.
 */
export async function copyDatabases(mover: Mover, volume: string, limit?: number) {
  const args = [compact(copyScript), `${VOLUMES}/${volume}`, `${SCRATCH}/sqlite/${volume}`, String(limit ?? '')];
  const printed = await mover.text(['sh', '-c', COPY, 'sh', 'copy-sqlite', ...args]);
  return rowsOf(printed).map(([path = '', why = '']) => ({ path, why }));
}

export interface DatabaseVerdict {
  /** The volume's name, and the path on it. */
  readonly path: string;
  readonly verdict: 'ok' | 'damaged' | 'unknown' | 'no-sqlite';
  readonly detail: string;
}

/** Opens each database as its application would, which may change its files. With `list`, it only finds them. */
export async function checkDatabases(
  mover: Mover,
  volume: string,
  mode: 'check' | 'list' = 'check',
): Promise<readonly DatabaseVerdict[]> {
  const command = ['sh', '-c', compact(checkScript), 'sh', 'check-sqlite', `${VOLUMES}/${volume}`, mode];
  const printed = await mover.text(command);
  return rowsOf(printed).map(([path, word, detail = '']) => {
    const verdict = (['ok', 'damaged', 'no-sqlite'] as const).find((each) => each === word) ?? 'unknown';
    return { path: `${volume}/${path}`, verdict, detail: verdict === 'no-sqlite' ? 'no mover has SQLite' : detail };
  });
}

export function outcomeOfDatabases(all: readonly DatabaseVerdict[]): Outcome {
  const describe = (some: readonly DatabaseVerdict[]): string =>
    listed(some.map(({ path, detail }) => `${path} (${detail})`));
  const damaged = all.filter(({ verdict }) => verdict === 'damaged');
  if (damaged.length > 0) return { result: 'failed', detail: `integrity_check found damage in ${describe(damaged)}` };
  const unchecked = all.filter(({ verdict }) => verdict !== 'ok');
  if (unchecked.length > 0) return { result: 'unknown', detail: `not checked: ${describe(unchecked)}` };
  return { result: 'passed', detail: `${counted(all.length, 'database')} passed integrity_check` };
}
