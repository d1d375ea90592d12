// Orders the steps of a restore that has several workloads, which may depend on each other.
import type { Backup } from '../format.ts';
import { isMetadataStore, isPartner } from '../joint.ts';

/** A stage runs one workload's steps until it reaches the step `before`. Without `before`, it runs them to the end. */
interface Stage {
  readonly workload: number;
  readonly before: string | undefined;
}

/** All data is loaded before any workload starts, and all workloads start before any is checked. */
export function stagesOf(backups: readonly Backup[]): readonly Stage[] {
  const until = (before?: string, applies: (backup: Backup) => boolean = () => true): Stage[] =>
    backups.flatMap((backup, workload) => (applies(backup) ? { workload, before } : []));
  return [
    ...until('start'),
    // Start a metadata store, such as Kafka's ZooKeeper, first. The database's members exit if they cannot reach it.
    ...until('finish', isMetadataStore),
    // A database can span several StatefulSets: a main set and its partners. Start the partners first, because the main
    // set's restore waits for their members.
    ...until('check', isPartner),
    ...until('check'),
    ...until(),
  ];
}

/** Merges the workloads' steps into the order in which the stages run them. */
export function inOrder<Step extends { readonly name: string }>(
  steps: readonly (readonly Step[])[],
  stages: readonly Stage[],
): readonly Step[] {
  const remaining = steps.map((each) => [...each]);
  return stages.flatMap(({ workload, before }) => {
    const own = remaining[workload]!;
    const end = own.findIndex(({ name }) => name === before);
    return own.splice(0, end < 0 ? own.length : end);
  });
}
