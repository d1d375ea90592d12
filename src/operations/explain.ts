import { contextOf, failedTo, type OperationContext, OperationError, unlessCancelled } from './base/context.ts';
import { explainWithChecks } from './check/findings.ts';
import { querySet } from './members/query-set.ts';
import { type Chain, type Observed, observe, parseSubject, type Subject } from './why/index.ts';

export interface ExplainOptions {
  /** As kubectl names it: `sts/web`, `pod/web-2`, `pvc/data-web-2`, `node/n1`, `pdb/web`, `svc/web`. */
  readonly subject: string;
  readonly namespace: string;
}

/**
 * Explains why a resource is stuck or at risk, and how to fix it. Only reads.
 * @example const { state, findings } = await explain({ subject: 'sts/db', namespace: 'shop' }, { client });
 * @throws OperationError
 */
export async function explain(options: ExplainOptions, given: OperationContext): Promise<Chain> {
  const context = contextOf(given);
  const { client, clock, signal } = context;
  const subject = forUser(() => parseSubject(options.subject, options.namespace));
  const objects = await unlessCancelled(signal, observe(client, subject)).catch(
    failedTo(context, 'cannot query the cluster'),
  );
  const data = await unlessCancelled(signal, querySet(subject, objects, context));
  const observed = data === undefined ? objects : { ...objects, data };
  return forUser(
    () => explainWithChecks(subject, observed, clock.now()),
    () => hint(subject, observed),
  );
}

/** Runs what throws RangeErrors that are meant for the user. */
function forUser<T>(run: () => T, more: () => string = () => ''): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof RangeError) throw new OperationError(`${error.message}${more()}`);
    throw error;
  }
}

/** What there is instead, or why that cannot be said. */
function hint(subject: Subject, observed: Observed): string {
  const lists = {
    StatefulSet: 'statefulSets',
    Pod: 'pods',
    PersistentVolumeClaim: 'claims',
    Node: 'nodes',
    PodDisruptionBudget: 'budgets',
    Service: 'services',
  } as const;
  const list = lists[subject.kind];
  const unseen = observed.unseen[list];
  if (unseen !== undefined) return `, as far as can be seen: ${unseen}. Ask with a user who may list them.`;
  const names = observed[list].map(({ metadata }) => metadata.name ?? '');
  if (names.length === 0)
    return subject.namespace === ''
      ? '. There is none at all.'
      : '. There is none at all there; name another namespace with -n.';
  const shown = names.slice(0, 8).join(', ');
  return `. There ${names.length === 1 ? 'is' : 'are'} ${shown}${names.length > 8 ? ', …' : ''}${subject.namespace === '' ? '.' : '; another namespace is named with -n.'}`;
}
