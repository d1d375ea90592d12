import { compareText } from '../../../base/json.ts';
import { type ClusterFlags, forCluster } from '../../base/commands.ts';
import type { Context } from '../../base/context.ts';
import type { Fix } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Polled } from '../polled.ts';
import type { Recording } from '../recording.ts';
import { type SetState, type Sources, setState } from '../set-state.ts';
import type { SetTable } from '../set-table.ts';
import type { Scope, SetName, ViewResult } from '../types.ts';

/** What views are computed from. */
export interface ViewContext extends Sources, Pick<Context, 'client' | 'clock'> {
  readonly table: SetTable;
  readonly recording: Recording;
  readonly flags: ClusterFlags;
  /** A client that may query members; undefined if the user has turned that off. */
  readonly memberClient: Context['client'] | undefined;
  /**
   * Returns the latest copy of a polled value, such as a log, or undefined until it has loaded. The value is reloaded
   * only as long as a view keeps asking for it.
   */
  poll: <T>(...request: Parameters<Polled<T>['demand']>) => T | undefined;
}

export class ViewError extends Error {
  readonly reason: NonNullable<ViewResult['error']>['reason'];

  constructor(reason: ViewError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

/** @throws ViewError if the monitor reads only another namespace, and so cannot say what this one has */
export function checkWatched(namespace: string | undefined, { cache }: ViewContext): void {
  const watched = cache.status().namespace;
  if (namespace && watched !== undefined && namespace !== watched)
    throw new ViewError(
      'Unreadable',
      `Namespace ${namespace} is not read, because perdure ui runs with -n ${watched}.`,
    );
}

export function stateOfSet({ namespace, name }: SetName, context: ViewContext): SetState {
  checkWatched(namespace, context);
  const set = context.cache.set(namespace, name);
  if (set === undefined) throw new ViewError('NotFound', `There is no StatefulSet ${name} in namespace ${namespace}.`);
  return setState(set, context, context.clock.now());
}

/** The StatefulSets in a scope, sorted by namespace and name. */
export function setsIn({ namespace, name }: Scope, context: ViewContext): readonly StatefulSet[] {
  if (namespace !== undefined && name !== undefined) return [stateOfSet({ namespace, name }, context).facts.set];
  checkWatched(namespace, context);
  return context.cache.lists.statefulSets
    .all<StatefulSet>(namespace)
    .sort(
      ({ metadata: a }, { metadata: b }) => compareText(a.namespace!, b.namespace!) || compareText(a.name!, b.name!),
    );
}

export const fixesFor = (ways: readonly Fix[], { flags }: ViewContext): readonly Fix[] =>
  ways.map((way) => ({ ...way, commands: way.commands.map((command) => forCluster(command, flags)) }));
