// Finds the namespaces in which the operator lacks the permission that its webhooks' conditions also ask for.
import type { Clock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { SUBJECT_ACCESS_REVIEWS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';

const OWN_REVIEWS = { ...SUBJECT_ACCESS_REVIEWS, resource: 'selfsubjectaccessreviews' };
const ALL_NAMESPACES = '';
/** A denial is never remembered, so a new binding counts at the next call. */
const ALLOWED_FOR_MS = 30_000;

type DeniedAmong = (namespaces: readonly string[]) => Promise<readonly string[]>;

export function ownAccess(client: Client, clock: Clock): DeniedAmong {
  const allowedUntil = new Map<string, number>();
  const isAllowed = async (namespace: string): Promise<boolean> => {
    if (allowedUntil.has(namespace)) return true;
    const { status } = await client.create<KubeObject>(OWN_REVIEWS, {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SelfSubjectAccessReview',
      metadata: {},
      spec: { resourceAttributes: { verb: 'patch', group: 'apps', resource: 'statefulsets', namespace } },
    });
    if (status?.allowed === true) allowedUntil.set(namespace, clock.now() + ALLOWED_FOR_MS);
    return status?.allowed === true;
  };
  return async (namespaces) => {
    for (const [namespace, time] of allowedUntil) if (time <= clock.now()) allowedUntil.delete(namespace);
    if (namespaces.length === 0 || (await isAllowed(ALL_NAMESPACES))) return [];
    const distinct = [...new Set(namespaces)].sort();
    const allowed = await Promise.all(distinct.map(isAllowed));
    return distinct.filter((_, index) => !allowed[index]);
  };
}
