// What the guard reads about a stop besides the database: who makes it, and whether Kubernetes will refuse it anyway.
import type { Client } from '../../client/client.ts';
import { CONFIG_MAPS, POD_DISRUPTION_BUDGETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { memberStoppedBy } from '../base/facts/operations.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import { selects } from '../base/facts/selects.ts';
import type { Pod } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import { gate } from './reasons.ts';
import type { ObjectSnapshot } from './snapshot.ts';

/** Whether a running change is stopping this member. It has made the last checks, and keeps the copy itself. */
export async function isStoppedByChange(client: Client, member: string, snapshot: ObjectSnapshot): Promise<boolean> {
  const { facts, partners = [], now } = snapshot;
  for (const { namespace, name } of [facts, ...partners.map((each) => each.facts)]) {
    const read = client.get<KubeObject>({ ...CONFIG_MAPS, namespace }, `perdure-change-${name}`);
    const journal = await read.catch(nullIfMissing).catch(unlessForbidden);
    if (journal !== null && memberStoppedBy(journal, now) === member) return true;
  }
  return false;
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
