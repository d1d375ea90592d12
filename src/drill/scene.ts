import type { ThrowawayCluster } from '../cluster/throwaway/throwaway-cluster.ts';
import type { Context } from '../operations/base/context.ts';
import type { Database } from './database.ts';
import type { History } from './history.ts';
import type { DrillOptions } from './options.ts';
import type { Prepared } from './set-up.ts';
import type { Timeline } from './timeline.ts';
import type { Writers } from './writers.ts';

/** Everything that a round works with. */
export interface Scene extends Omit<Prepared, 'look'> {
  readonly context: Context;
  readonly cluster: ThrowawayCluster;
  readonly database: Database;
  readonly history: History;
  readonly writers: Writers;
  readonly timeline: Timeline;
  readonly options: DrillOptions;
  /** Milliseconds since the drill started. */
  readonly now: () => number;
}
