// What the guard reads about a stop besides the database: who makes it, and whether Kubernetes will refuse it anyway.
import type { Client } from '../../client/client.ts';
import { CONFIG_MAPS, POD_DISRUPTION_BUDGETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isAtWork, memberStoppedBy, membersPromotedBy } from '../base/facts/operations.ts';
import { isReady, isTerminating } from '../base/facts/pod-facts.ts';
import { selects } from '../base/facts/selects.ts';
import type { Pod } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import { HOLD_FINALIZER } from '../base/set-identity.ts';
import { gate } from './reasons.ts';
import type { ObjectSnapshot } from './snapshot.ts';

async function journalsOf(
  client: Client,
  operation: 'change' | 'restore',
  { facts, partners = [] }: ObjectSnapshot,
): Promise<readonly KubeObject[]> {
  const reads = [facts, ...partners.map((each) => each.facts)].map(({ namespace, name }) =>
    client
      .get<KubeObject>({ ...CONFIG_MAPS, namespace }, `perdure-${operation}-${name}`)
      .catch(nullIfMissing)
      .catch(unlessForbidden),
  );
  return (await Promise.all(reads)).filter((journal) => journal !== null);
}

/** Whether a running change is stopping this member. It has made the last checks, and keeps the copy itself. */
export const isStoppedByChange = async (client: Client, member: string, snapshot: ObjectSnapshot): Promise<boolean> =>
  (await journalsOf(client, 'change', snapshot)).some((journal) => memberStoppedBy(journal, snapshot.now) === member);

/** Whether a running promotion holds this pod. It has fenced the leader, so no gate has anything left to protect. */
export async function isStoppedByPromotion(client: Client, pod: Pod, snapshot: ObjectSnapshot): Promise<boolean> {
  // A pod that was already being deleted cannot get the finalizer.
  if (!pod.metadata.finalizers?.includes(HOLD_FINALIZER) && !isTerminating(pod)) return false;
  const journals = await journalsOf(client, 'change', snapshot);
  return journals.some((journal) => membersPromotedBy(journal).includes(pod.metadata.name));
}

/** Whether a running change or restore has the database's lock. It judges by itself what a stop would lose. */
export async function isInCustody(client: Client, snapshot: ObjectSnapshot): Promise<boolean> {
  const journals = await Promise.all([journalsOf(client, 'change', snapshot), journalsOf(client, 'restore', snapshot)]);
  return journals.flat().some((journal) => isAtWork(journal, snapshot.now));
}

/** The API server asks the budgets only after admission. A leader must not be paused for an eviction that they refuse. */
export async function whyBudgetRefuses(client: Client, pod: Pod): Promise<Reason | null> {
  const { namespace = '', labels } = pod.metadata;
  if (!isReady(pod)) return null;
  const budgets = await client.list<KubeObject>({ ...POD_DISRUPTION_BUDGETS, namespace }).catch(unlessForbidden);
  const exhausted = budgets?.items.find(
    ({ spec, status }) =>
      spec?.selector !== undefined && selects(spec.selector, labels) && !(status?.disruptionsAllowed > 0),
  );
  return exhausted === undefined ? null : gate.BudgetExhausted({ name: exhausted.metadata.name ?? '' });
}
