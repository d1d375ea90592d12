// Finds the other workloads in the namespace that use the password.
import { CRON_JOBS, DAEMON_SETS, DEPLOYMENTS, JOBS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { accountsOf } from '../../accounts/find.ts';
import { isSameKey, keyText, readSources } from '../../accounts/sources.ts';
import { referencesOf } from '../../base/facts/references.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { containerFor, type DataProfile, profileFor } from '../../members/index.ts';
import { type Run, refuse } from '../change.ts';
import { allSetsOf, type Rotation } from './record.ts';

export const KINDS = {
  sts: STATEFUL_SETS,
  deployment: DEPLOYMENTS,
  daemonset: DAEMON_SETS,
  cronjob: CRON_JOBS,
  job: JOBS,
  pod: PODS,
};

export interface Neighbor {
  readonly kind: keyof typeof KINDS;
  readonly name: string;
  readonly object: KubeObject;
}

export interface Consumer extends Neighbor {
  /** The workload references this specific key, rather than the whole Secret. */
  readonly namesKey: boolean;
}

export async function neighborsOf(
  { context, options: { namespace } }: Run,
  rotation: Rotation,
): Promise<readonly Neighbor[]> {
  const sets = allSetsOf(rotation);
  const lists = (Object.keys(KINDS) as Neighbor['kind'][]).map(async (kind) => {
    const resource = KINDS[kind];
    const list = await context.client.list<KubeObject>({ ...resource, namespace }).catch(unlessForbidden);
    const unknown = `you may not list ${resource.resource}, so it is unknown whether any of them uses the password`;
    if (list === null && kind === 'sts') refuse(unknown);
    if (list === null) refuseUnlessAccepted(context, 'locked-accounts', unknown);
    return (list?.items ?? []).flatMap((object) => {
      const { name = '', ownerReferences = [] } = object.metadata;
      const isOwned = ['job', 'pod'].includes(kind) && ownerReferences.length > 0;
      return isOwned || (kind === 'sts' && sets.includes(name)) ? [] : { kind, name, object };
    });
  });
  return (await Promise.all(lists)).flat();
}

export function consumersAmong(neighbors: readonly Neighbor[], { secret, urls }: Rotation): readonly Consumer[] {
  return neighbors.flatMap(({ kind, name, object }) => {
    const keys = referencesOf(object.spec.jobTemplate ?? object)
      .filter((each) => each.kind === 'Secret' && each.name === secret.name)
      .map(({ key }) => key);
    const namesKey = keys.includes(secret.key);
    return namesKey || keys.some((key) => key === undefined || urls.includes(key))
      ? [{ kind, name, object, namesKey }]
      : [];
  });
}

/**
 * Refuses the rotation if another database uses the same Secret key. That database would still expect the old password,
 * which the rotation removes from the Secret.
 * @throws OperationError
 */
export async function checkNoOtherDatabase(
  run: Run,
  { secret }: Rotation,
  consumers: readonly Consumer[],
  profiles: readonly DataProfile[],
): Promise<void> {
  for (const { kind, name, object, namesKey } of consumers) {
    const set = object as unknown as StatefulSet;
    const profile = ['sts', 'deployment'].includes(kind) ? profileFor(set, profiles) : undefined;
    if (profile === undefined) continue;
    const { command, ports } = containerFor(set, profile) ?? {};
    const runsOnlyTools = kind === 'deployment' && command !== undefined && ports === undefined;
    if (runsOnlyTools) continue;
    const accounts = accountsOf(set, profile, await readSources(run.context, run.options.namespace, [set]));
    if (namesKey || accounts.length === 0 || accounts.some((each) => isSameKey(each.secret, secret)))
      refuse(`${kind}/${name} is another database that is given ${keyText(secret)}. Give each a separate Secret first`);
  }
}
