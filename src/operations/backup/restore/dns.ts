import { NETWORK_POLICIES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { deniedDns } from '../../base/facts/network-policies.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { listed, namesOf } from '../../base/text.ts';
import { referenceTo } from '../../workload/workload.ts';
import type { Target } from './target.ts';

/**
 * At the source, a policy that the backup lacks may have allowed DNS. The source may also have denied it on purpose, so
 * nothing is opened.
 */
export async function warnOfDeniedDns({ client, warn }: Context, { namespace, set, objects }: Target): Promise<void> {
  const saved = objects.filter(({ kind }) => kind === 'NetworkPolicy');
  if (saved.length === 0) return;
  const live = (await client.list<KubeObject>({ ...NETWORK_POLICIES, namespace }).catch(unlessForbidden))?.items ?? [];
  const added = saved
    .filter(({ metadata }) => !namesOf(live).includes(metadata.name ?? ''))
    .map((each) => ({ ...each, metadata: { ...each.metadata, namespace } }));
  const { metadata, spec } = set.spec.template;
  const denial = deniedDns([...live, ...added], { namespace, labels: metadata?.labels, containers: spec.containers });
  if (added.length > 0 && denial !== null)
    warn(
      'next-step',
      `NetworkPolicy ${listed(denial.policies)} keeps ${referenceTo(set)} from DNS, so its members may never become Ready. If they resolve names, create a NetworkPolicy in ${namespace} that allows egress to port 53; the restore need not be restarted`,
    );
}
