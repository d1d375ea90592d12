import { NODES } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import type { Context } from '../../../base/context.ts';
import type { Condition } from '../../../base/observed.ts';
import { unlessForbidden } from '../../../base/reads.ts';
import type { Enforcement } from '../probe.ts';

/** Whether the nodes report that they enforce NetworkPolicies. Only Perdure's nodes report this. */
export async function reportedEnforcement({ client }: Context): Promise<Enforcement | undefined> {
  const items = (await client.list<KubeObject>(NODES).catch(unlessForbidden))?.items ?? [];
  const reported = items.map(
    ({ status }) => status?.conditions?.find(({ type }: Condition) => type === 'NetworkPolicyEnforced')?.status,
  );
  if (reported.includes('False')) return { is: 'ignored' };
  return reported.length > 0 && reported.every((status) => status === 'True') ? { is: 'enforced' } : undefined;
}
