// A restore has one mode. `steps.ts` lists each mode's steps, and `preflight.ts` its checks. The traits here are for
// the code that the modes share.
import type { RestoreProgress } from '../../custody/record.ts';

export type ModeName = Exclude<RestoreProgress['mode'], 'lock'>;

export interface Mode {
  readonly name: ModeName;
  /** What a database's driver is told. A test may need fewer members than a restore. */
  readonly purpose: 'test' | 'restore';
  /** The result stays, and clients use it. They may write while it is checked, and a doubt about it harms them. */
  readonly servesClients: boolean;
  /** The namespace is reserved for the restore, which overwrites and later deletes any object that is in its way. */
  readonly ownsObjects: boolean;
  /** The workload and its claims may exist. The restore locks that database, and takes its place. */
  readonly replacesWorkload: boolean;
  /** The data goes onto the existing volumes, so the old data is gone before the new data has been checked. */
  readonly reusesVolumes: boolean;
}

// biome-ignore format: a table
export const MODES: { readonly [Name in ModeName]: Mode & { readonly name: Name } } = {
  test:      { name: 'test',      purpose: 'test',    servesClients: false, ownsObjects: true,  replacesWorkload: false, reusesVolumes: false },
  create:    { name: 'create',    purpose: 'restore', servesClients: true,  ownsObjects: false, replacesWorkload: false, reusesVolumes: false },
  swap:      { name: 'swap',      purpose: 'restore', servesClients: true,  ownsObjects: false, replacesWorkload: true,  reusesVolumes: false },
  overwrite: { name: 'overwrite', purpose: 'restore', servesClients: true,  ownsObjects: false, replacesWorkload: true,  reusesVolumes: true },
};
