// Finds the other workloads in the namespace that use the password, and restarts the Deployments among them on request.
import { CRON_JOBS, DAEMON_SETS, DEPLOYMENTS, JOBS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { ENGINES } from '../../accounts/engines.ts';
import { accountsOf } from '../../accounts/find.ts';
import { isSameKey, keyText, readSources } from '../../accounts/sources.ts';
import { referencesOf } from '../../base/facts/references.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { containerFor, type DataProfile, profileFor } from '../../members/index.ts';
import { permissions } from '../../workload/permissions.ts';
import { type Run, refuse, type Work } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { allSetsOf, type Rotation, readRecord } from './record.ts';

const KINDS = {
  sts: STATEFUL_SETS,
  deployment: DEPLOYMENTS,
  daemonset: DAEMON_SETS,
  cronjob: CRON_JOBS,
  job: JOBS,
  pod: PODS,
};

export interface Neighbor {
  readonly kind: string;
  readonly name: string;
  readonly object: KubeObject;
}

interface Consumer extends Neighbor {
  /** The workload references this specific key, rather than the whole Secret. */
  readonly namesKey: boolean;
}

export async function neighborsOf(
  { context, options: { namespace } }: Run,
  rotation: Rotation,
): Promise<readonly Neighbor[]> {
  const sets = allSetsOf(rotation);
  const lists = Object.entries(KINDS).map(async ([kind, resource]) => {
    const list = await context.client.list<KubeObject>({ ...resource, namespace }).catch(unlessForbidden);
    const unknown = `you may not list ${resource.resource}, so it is unknown whether any of them uses the password`;
    if (list === null) (kind === 'sts' ? refuse : context.warn)(unknown);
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

/** Restarts Deployments like `kubectl rollout restart`, but with the rotation's timestamp, so a rerun is a no-op. */
async function restartDeployments(run: Run, { secret }: Rotation, names: readonly string[]): Promise<void> {
  const { client } = run.context;
  const target = { ...DEPLOYMENTS, namespace: run.options.namespace };
  const annotations = { 'kubectl.kubernetes.io/restartedAt': (await readRecord(run, secret))?.published?.at };
  for (const name of names)
    await client.patch(target, name, 'merge', { spec: { template: { metadata: { annotations } } } });
  for (const name of names)
    await waitUntil(run, `deployment/${name} has restarted`, async () => {
      const { metadata, spec, status = {} } = await client.get<KubeObject>(target, name);
      const counts = [status.replicas, status.updatedReplicas, status.availableReplicas];
      const isDone =
        status.observedGeneration === metadata.generation && counts.every((count = 0) => count === spec.replicas);
      return isDone ? null : `deployment/${name} is rolling out`;
    });
}

export function planClients(run: Run, rotation: Rotation, consumers: readonly Consumer[], restarts: boolean): Work {
  const restarted = consumers.filter(({ kind }) => restarts && kind === 'deployment');
  const left = consumers.filter((each) => !restarted.includes(each));
  const named = (some: readonly Consumer[]) =>
    listed(
      some.map(({ kind, name }) => `${kind}/${name}`),
      some.length,
    );
  const advice = [
    `these also use the Secret, and their running pods may need a restart to log in again: ${named(left)}`,
    ...(left.some(({ kind }) => kind === 'deployment') ? ['--restart-clients restarts the Deployments'] : []),
    ...(ENGINES.get(rotation.profile)?.overlap === 'none' ? [] : ['--keep-old gives you time for that']),
  ];
  const risks = left.length > 0 ? [advice.join('; ')] : [];
  if (restarted.length === 0) return { steps: [], risks };
  const names = restarted.map(({ name }) => name);
  return {
    steps: [
      {
        name: 'restart-clients',
        description: `restart ${named(restarted)}`,
        run: (within) => restartDeployments(within, rotation, names),
      },
    ],
    needs: permissions({ ...DEPLOYMENTS, namespace: run.options.namespace }, 'get', 'patch'),
    risks,
  };
}
