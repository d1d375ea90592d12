import { foregroundClock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import { DAEMON_SETS, DEPLOYMENTS, STATEFUL_SETS } from '../client/resources.ts';
import { isSubjectKind, subjectOf } from '../operations/base/subject.ts';
import { explain, inspect, type PrintOptions, printChain } from '../operations/why/index.ts';
import type { KubeObject } from '../schema/object.ts';
import { screenOf } from './output.ts';
import type { Unready } from './progress.ts';
import { DEFAULT_TIMEOUT, type UpOptions } from './up-options.ts';

/** How many unready objects get an explanation. The rest are only listed. */
const MAX_EXPLAINED = 3;

/**
 * Lists all StatefulSets, Deployments and DaemonSets. When a cluster restarts, it starts the pods of these workloads
 * again. `perdure up --wait` therefore waits for these workloads if the user gave no manifests.
 */
export async function workloads(client: Client): Promise<readonly KubeObject[]> {
  const lists = await Promise.all(
    [STATEFUL_SETS, DEPLOYMENTS, DAEMON_SETS].map((target) => client.list<KubeObject>(target)),
  );
  return lists.flatMap(({ items }) => items);
}

/** The options that point the printed commands at this cluster. */
export type Reach = Required<Pick<PrintOptions, 'kubectl' | 'reach' | 'dataDir'>>;

/** The message for a wait that failed or timed out: the objects that are not ready, and what `perdure why` says about them. */
export async function explainUnready(
  client: Client,
  unready: readonly Unready[],
  { timeout = DEFAULT_TIMEOUT }: Pick<UpOptions, 'timeout'>,
  reach: Reach,
): Promise<string> {
  const failed = unready.filter(({ lack }) => lack.failed === true);
  const reported = failed.length > 0 ? failed : unready;
  const head = failed.length > 0 ? 'failed to become ready' : `not ready after ${timeout}`;
  const names = reported.map(({ object, lack }) => `  ${object.kind} ${object.metadata.name}: ${lack.text}`);
  const causes: string[] = [];
  for (const { object } of reported.slice(0, MAX_EXPLAINED)) {
    const cause = await causeOf(client, object, reach).catch((error: Error) => `(cannot explain it: ${error.message})`);
    if (cause !== null) causes.push(cause);
  }
  return [`${head}:`, ...names, '', ...causes].join('\n').trimEnd();
}

async function causeOf(client: Client, object: KubeObject, reach: Reach): Promise<string | null> {
  if (!isSubjectKind(object.kind)) return null;
  const subject = subjectOf(object.kind, object);
  const observed = await inspect(client, subject, foregroundClock);
  const now = Date.now();
  return printChain(explain(subject, observed, now), { ...screenOf(), ...reach, now });
}
