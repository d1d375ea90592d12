import { NODES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { tolerates } from '../../base/facts/toleration-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { listed, namesOf } from '../../base/text.ts';
import { affinitiesOf, CORDON, nodesWithin } from './nodes.ts';

/** Why cordons would keep a pod's replacement from starting on these volumes. Null if they would not, or with a warning if that is unknown. */
export async function whyCordoned(
  { client, warn }: Context,
  pod: Pod,
  volumes: readonly (KubeObject | null)[],
): Promise<string | null> {
  const all = await client.list<KubeObject>(NODES).catch(unlessForbidden);
  if (all === null) warn('fallback', 'you may not list nodes, so it is not known whether one accepts a new pod');
  const nodes = nodesWithin(affinitiesOf(volumes), all?.items ?? []);
  const cordoned = nodes.filter(({ spec }) => spec?.unschedulable);
  if (cordoned.length === 0 || tolerates(pod, CORDON)) return null;
  const [{ name }, needed] = [pod.metadata, `a cordoned node (${listed(namesOf(cordoned))})`];
  const cause = volumes.length === 0 ? 'every node is cordoned' : `its volumes need ${needed}`;
  if (cordoned.length === nodes.length) return `${name} could not start again, because ${cause}`;
  if (volumes.includes(null))
    warn('fallback', `a volume of ${name} cannot be read, so it is not known whether it needs ${needed}`);
  return null;
}
