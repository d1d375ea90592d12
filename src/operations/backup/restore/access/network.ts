// Decides which of a backup's NetworkPolicies a restore creates. Policies are additive, so an old one can open what the
// present ones close.
import { NETWORK_POLICIES } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { labelSelectorMatcher } from '../../../../schema/selectors.ts';
import type { Context } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { unlessForbidden } from '../../../base/reads.ts';
import { refuseUnlessAccepted } from '../../../custody/risks.ts';
import type { Backup } from '../../format.ts';
import { DIRECTIONS, type Direction, isOfNamespace } from '../../own-policies.ts';

export const isPolicy = ({ kind }: KubeObject): boolean => kind === 'NetworkPolicy';

export function limits({ spec }: KubeObject, set: StatefulSet, direction: Direction): boolean {
  const hasDirection = spec.policyTypes?.includes(direction) ?? (direction === 'Ingress' || spec.egress?.length > 0);
  return hasDirection && labelSelectorMatcher(spec.podSelector ?? {}).matches(set.spec.template.metadata?.labels);
}

export async function policiesIn({ client }: Context, namespace: string): Promise<readonly KubeObject[]> {
  return (await client.list<KubeObject>({ ...NETWORK_POLICIES, namespace }).catch(unlessForbidden))?.items ?? [];
}

/**
 * Returns the objects with the policies to create. A workload that is `replaced` keeps the rules that it has.
 * @throws OperationError if the rules of the source are unknown, and nothing else protects the workload
 */
export async function withNetworkRules(
  context: Context,
  { status }: Backup,
  set: StatefulSet,
  objects: readonly KubeObject[],
  replaced: StatefulSet | null,
): Promise<readonly KubeObject[]> {
  const { namespace = '' } = set.metadata;
  const present = await policiesIn(context, namespace);
  const isLimited = (pods: StatefulSet, direction: Direction) => present.some((each) => limits(each, pods, direction));
  // The backup's pods may have other labels than those that the present policies select.
  const keepsRules =
    replaced !== null && DIRECTIONS.every((each) => !isLimited(replaced, each) || isLimited(set, each));
  if (keepsRules) return objects.filter((each) => !isPolicy(each));
  const wereUnread = status.inventory?.notSaved.some(({ name }) => name === NETWORK_POLICIES.resource);
  if (wereUnread && !isLimited(set, 'Ingress'))
    refuseUnlessAccepted(
      context,
      'open-network',
      `the backup could not read the NetworkPolicies of its source, and none in ${namespace} protects the restored pods. Create yours first`,
    );
  const isSuperseded = (policy: KubeObject): boolean =>
    isOfNamespace(policy) && DIRECTIONS.some((each) => limits(policy, set, each) && isLimited(set, each));
  return objects.filter((each) => !isSuperseded(each));
}
