import type { Target as ApiTarget } from '../../../client/client.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { RESTORE_ANNOTATION } from '../claims.ts';
import type { StoredBackup } from '../stored.ts';
import type { Check } from './checks.ts';
import type { Journal } from './journal.ts';
import type { Target } from './target.ts';

/** A query of the user's, which must succeed and return something other than false, 0 or nothing. */
export interface Query {
  readonly query: string;
  /** Default: `postgres` for PostgreSQL, 0 for Redis. */
  readonly database?: string | undefined;
}

/** All that the steps of one restore share. */
export interface Run {
  readonly context: Context;
  readonly stored: StoredBackup;
  /** The log that is replayed on it. */
  readonly pieces: readonly StoredBackup[];
  readonly at: string | undefined;
  readonly target: Target;
  /** The namespace of a test, if the test creates it. */
  readonly ownsNamespace: boolean;
  readonly queries: readonly Query[];
  readonly verify: boolean;
  readonly patienceMs: number;
  readonly journal: Journal;
  /** Filled in by the steps. */
  readonly found: { checks: Check[]; member?: string; received?: number | null; bytesRead?: number };
}

export const isMarked = (object: Pick<KubeObject, 'metadata'> | null, token: string): boolean =>
  object?.metadata.annotations?.[RESTORE_ANNOTATION] === token;

export function marked<T extends Pick<KubeObject, 'metadata'>>({ journal }: Run, object: T): T {
  const annotations = { ...object.metadata.annotations, [RESTORE_ANNOTATION]: journal.state.token };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** Records objects before they are created, so that a rollback finds them whenever this process is killed. */
export function announce(
  { journal }: Run,
  objects: readonly { target: ApiTarget; object: Pick<KubeObject, 'metadata'> }[],
) {
  const more = objects.map(({ target, object }) => ({ target, name: object.metadata.name ?? '' }));
  return journal.save({ created: [...journal.state.created, ...more] });
}

export async function create(run: Run, target: ApiTarget, object: Pick<KubeObject, 'metadata'>): Promise<void> {
  await announce(run, [{ target, object }]);
  await run.context.client.create(target, marked(run, object));
}
