import {
  type Context,
  contextOf,
  failedTo,
  type OperationContext,
  OperationError,
  unlessCancelled,
} from './base/context.ts';
import { setFacts } from './base/facts/set-facts.ts';
import { listOf } from './base/subject.ts';
import { listed, namesOf } from './base/text.ts';
import { World } from './base/world.ts';
import { explainWithChecks } from './check/findings.ts';
import { unfinishedWork } from './custody/unfinished.ts';
import { setsAbout } from './why/coverage.ts';
import { type Chain, inspect, type Observed, parseSubject, type Subject } from './why/index.ts';
import { withReports } from './why/query-sets.ts';
import { readRestartEffects } from './why/restart-effects.ts';
import { withTriage } from './why/triage/gather.ts';

export interface ExplainOptions {
  /**
   * The object to explain, as kubectl names it: `sts/web`, `deploy/api`, `pod/web-2`, `node/n1`, `ns/shop`. Default:
   * everything unhealthy in the namespace.
   */
  readonly subject?: string | undefined;
  readonly namespace: string;
}

/**
 * Explains why a resource is stuck or at risk, and how to fix it. Only reads, and logs in as a client would.
 * @example const { state, findings } = await explain({ subject: 'sts/db', namespace: 'shop' }, { client });
 * @throws OperationError
 */
export async function explain(options: ExplainOptions, given: OperationContext): Promise<Chain> {
  const context = contextOf(given);
  const { client, clock, signal } = context;
  const subject = forUser(() => parseSubject(options.subject ?? `ns/${options.namespace}`, options.namespace));
  const objects = await unlessCancelled(signal, inspect(client, subject, clock)).catch(
    failedTo(context, 'cannot query the cluster'),
  );
  // If the pod does not exist, explain its StatefulSet instead. A pod that is being recreated in a loop may be missing
  // at any given moment.
  const owner = ownerOfAbsentPod(subject, objects);
  if (owner !== undefined) return explain({ subject: `sts/${owner}`, namespace: subject.namespace }, given);
  if (
    subject.kind === 'StatefulSet' &&
    !namesOf(objects.statefulSets).includes(subject.name) &&
    !objects.unseen.statefulSets
  )
    await checkNotReplaced(context, subject);
  const sets = setsAbout(subject, new World(objects, clock.now()));
  const reported = await withReports(objects, sets, context);
  const observed = await withTriage(reported, subject.kind === 'PersistentVolumeClaim' ? [] : sets, context);
  const chain = forUser(
    () => explainWithChecks(subject, observed, clock.now()),
    () => hint(subject, observed),
  );
  const shown = [...chain.findings, ...(chain.production?.worst ?? [])];
  const restartEffects = await readRestartEffects(shown, new World(observed, clock.now()), context);
  return restartEffects ? explainWithChecks(subject, { ...observed, restartEffects }, clock.now()) : chain;
}

/** @throws OperationError if the StatefulSet is missing because a change or restore has not finished */
async function checkNotReplaced(context: Context, { namespace, name: workload }: Subject): Promise<void> {
  const work = await unfinishedWork(context, namespace, workload);
  if (work !== undefined)
    throw new OperationError(`there is no StatefulSet ${workload} in namespace ${namespace}, because ${work}`);
}

/** The StatefulSet that should have a pod with the subject's name, if that pod does not exist. */
function ownerOfAbsentPod({ kind, namespace, name }: Subject, observed: Observed): string | undefined {
  const world = new World(observed, 0);
  if (kind !== 'Pod' || !world.sees('pods') || world.pod(namespace, name) !== undefined) return undefined;
  return observed.statefulSets.find((set) => setFacts(set, world).members.some((member) => member.name === name))
    ?.metadata.name;
}

/** Turns a RangeError, whose message is meant for the user, into an OperationError. */
function forUser<T>(run: () => T, more: () => string = () => ''): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof RangeError) throw new OperationError(`${error.message}${more()}`);
    throw error;
  }
}

/**
 * Returns a hint to append to the error for a missing subject ("there is no …"). The hint lists the existing objects of
 * that kind, or says why listing them failed.
 */
function hint(subject: Subject, observed: Observed): string {
  if (subject.kind === 'Namespace') return '. List the namespaces with "kubectl get ns".';
  const list = listOf(subject.kind);
  const unseen = observed.unseen[list];
  if (unseen !== undefined) return ` that you can see: listing them failed (${unseen}). Check your RBAC permissions.`;
  const names = namesOf(observed[list]);
  const existing = names.length === 0 ? '' : ` Found: ${listed(names, 8)}.`;
  return `.${existing}${subject.namespace === '' ? '' : ' Use -n to select another namespace.'}`;
}
