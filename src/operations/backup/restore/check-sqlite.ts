import { type Mover, type Movers, MoverUnavailable } from '../../movers/mover.ts';
import type { MoverSpec } from '../../movers/mover-pod.ts';
import { checkDatabases, type DatabaseVerdict, outcomeOfDatabases } from '../volumes/sqlite.ts';
import { CheckFailed } from './check-failed.ts';
import type { Run } from './run.ts';

/** A running mover, and the claims that it has filled. */
export interface Loaded {
  readonly mover: Mover;
  readonly mounts: MoverSpec['mounts'];
}

async function checkAll({ mover, mounts }: Loaded): Promise<readonly DatabaseVerdict[]> {
  const all: DatabaseVerdict[] = [];
  for (const { volume } of mounts) all.push(...(await checkDatabases(mover, volume)));
  return all;
}

/** The usual images of movers lack SQLite, but the one for direct transfers has it in Node.js. */
async function checkMember(movers: Movers, { mover, mounts }: Loaded): Promise<readonly DatabaseVerdict[]> {
  const found = await checkAll({ mover, mounts });
  if (!found.some(({ verdict }) => verdict === 'no-sqlite')) return found;
  await mover.stop(true);
  try {
    const other = await movers.start({ mounts, readOnly: false, isDirect: true });
    return await checkAll({ mover: other, mounts });
  } catch (error) {
    if (error instanceof MoverUnavailable) return found;
    throw error;
  }
}

/** Runs `integrity_check` on the SQLite databases among the restored files, if there are any. */
export async function checkSqlite({ context, found }: Run, movers: Movers, loaded: readonly Loaded[]): Promise<void> {
  const all: DatabaseVerdict[] = [];
  for (const each of loaded) all.push(...(await checkMember(movers, each)));
  if (all.length === 0) return;
  const outcome = outcomeOfDatabases(all);
  found.checks.push({ name: 'sqlite', proves: 'bytes', ...outcome });
  if (outcome.result === 'failed') throw new CheckFailed(found.checks);
  if (outcome.result === 'unknown') context.warn('fallback', `SQLite databases were ${outcome.detail}`);
}
