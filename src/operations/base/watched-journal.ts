// A command names its journal on the database's DataPolicy, and the operator then watches that journal. It acts on no
// other, because writing a ConfigMap takes far fewer rights than the operator's recovery uses.

import type { KubeObject } from '../../schema/object.ts';

/** Its value is `OPERATION/WORKLOAD/HOLDER`. */
export const WATCHED_ANNOTATION = 'perdure.dev/watched-journal';

export interface WatchedJournal {
  readonly operation: 'change' | 'restore';
  readonly namespace: string;
  readonly workload: string;
}

export function watchedJournalOf({ metadata }: KubeObject): WatchedJournal | undefined {
  const [operation, workload] = metadata.annotations?.[WATCHED_ANNOTATION]?.split('/') ?? [];
  if ((operation !== 'change' && operation !== 'restore') || !workload) return undefined;
  return { operation, namespace: metadata.namespace ?? '', workload };
}
