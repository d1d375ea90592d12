// Runs a workload's server with its real entrypoint, in a pod that no Service selects.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Container, Pod } from '../../../api/generated/types/core.ts';
import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { databaseOnly, unshared } from '../../backup/restore/isolation.ts';
import { asMember } from '../../backup/restore/loader.ts';
import type { Context } from '../../base/context.ts';
import { OperationError } from '../../base/context.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { create, removeHelper } from '../../custody/created.ts';
import type { DataProfile } from '../../databases/profile.ts';
import { PENDING_MS } from '../../movers/mover.ts';
import { nameOf } from '../../workload/objects.ts';
import { admittedWithin } from '../../workload/pods/admit.ts';
import { helperAnnotations, helperPod } from '../../workload/pods/helper-pod.ts';
import { HelperLost } from '../../workload/pods/lost.ts';
import { bySize } from '../../workload/pods/sizes.ts';
import { STALL_MS } from '../../workload/pods/stall-watch.ts';
import { runs, untilPod } from '../../workload/pods/wait.ts';
import { type Member, memberOf } from '../../workload/transfer/member.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { firstMember } from '../../workload/workload.ts';
import { withContainers } from '../upgrade/template.ts';
import { selectorOf as nodeSelectorOf } from '../volumes/placement.ts';
import { waitUntil } from '../wait.ts';
import { admits, type Login, type Reachable } from './logins.ts';
import type { MigrationRun } from './options.ts';

const SMALL = { cpu: '10m', memory: '64Mi' };
const START_MS = 15 * 60_000;

interface Spec {
  readonly set: StatefulSet;
  readonly profile: DataProfile;
  readonly volume: string;
  /** The claim that the volume gets. The workload's other claims are replaced by empty directories. */
  readonly claim: string;
  readonly near?: string | undefined;
  /** The database's Services. They resolve to this pod, so that it cannot join the running database. */
  readonly services: readonly string[];
  readonly login: Login;
  /** Derives a second container from the server's. It may mount the volume `TOOLS`. */
  readonly tools?: (server: Container) => Container;
  /** The database is down. */
  readonly isUrgent: boolean;
}

export const TOOLS = 'perdure-tools';

export interface ClosedServer extends Reachable {
  readonly member: Member;
  stop(): Promise<void>;
}

/** Writes out the limits that a LimitRange would add, so that a pod which exceeds a quota can get a share of them. */
export async function withDefaultLimits({ client }: Context, set: StatefulSet): Promise<StatefulSet> {
  const ranges = { ...PODS, resource: 'limitranges', namespace: set.metadata.namespace ?? '' };
  const { items = [] } = (await client.list<KubeObject>(ranges).catch(unlessForbidden)) ?? {};
  const defaults = items.flatMap(({ spec }) => spec.limits ?? []).find(({ type }) => type === 'Container')?.default;
  if (defaults === undefined) return set;
  return withContainers(set, (each) => ({
    ...each,
    resources: { ...each.resources, limits: { ...defaults, ...each.resources?.limits } },
  }));
}

function podsFor({ set: whole, profile, volume, claim, near, services, tools }: Spec): readonly KubeObject[] {
  const { set } = databaseOnly(unshared(whole).set, profile);
  const { affinity, topologySpreadConstraints: _, nodeName: __, ...spec } = set.spec.template.spec;
  const server = {
    ...asMember(set, spec.containers[0]!),
    livenessProbe: undefined,
    readinessProbe: undefined,
    startupProbe: undefined,
  } as unknown as Container;
  const { namespace } = set.metadata;
  const hostnames = services
    .flatMap((name) => [name, `${firstMember(set)}.${name}`])
    .flatMap((name) =>
      ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`].map((domain) => name + domain),
    );
  const preferred = near && [{ weight: 100, preference: nodeSelectorOf({ node: near }).nodeSelectorTerms![0] }];
  const volumes = volumesOf(set, '').map((each) => {
    if (each.name === volume) return { name: volume, persistentVolumeClaim: { claimName: claim } };
    return each.persistentVolumeClaim ? { name: each.name, emptyDir: {} } : each;
  });
  const podWith = (sized: (container: Container) => object): KubeObject =>
    helperPod(
      set,
      { name: `${nameOf(set)}-migrate`, annotations: helperAnnotations(set) },
      {
        ...spec,
        hostname: firstMember(set),
        restartPolicy: 'Never',
        affinity: {
          nodeAffinity: { ...affinity?.nodeAffinity, preferredDuringSchedulingIgnoredDuringExecution: preferred },
        },
        hostAliases: [...(spec.hostAliases ?? []), { ip: '127.0.0.1', hostnames: ['localhost', ...hostnames] }],
        volumes: [...volumes, { name: TOOLS, emptyDir: {} }],
        initContainers: spec.initContainers?.map((each) => sized(asMember(set, each))),
        containers: [server, ...(tools ? [tools(server)] : [])].map(sized),
      },
    );
  // The node may have no room for a second member, and a CPU limit would only lengthen the pause.
  const light = podWith((each) => ({
    ...each,
    resources: { requests: SMALL, limits: { memory: each.resources?.limits?.memory } },
  }));
  return [light, ...bySize(podWith((each) => each))];
}

/** Returns once the server answers over the network, which the temporary server of an entrypoint does not. */
export async function startClosedServer(run: MigrationRun, spec: Spec): Promise<ClosedServer> {
  const { context, options } = run;
  const { namespace, pendingTimeoutMs: patienceMs = PENDING_MS } = options;
  const { set, profile, login, isUrgent } = spec;
  const variants = podsFor(spec);
  const manifest = await admittedWithin(context, set, variants, patienceMs, isUrgent);
  const [wanted, given] = [variants[0]!, manifest].map((each) => each.spec.containers[0].resources?.limits?.memory);
  const name = nameOf(manifest);
  await create(run, { ...PODS, namespace }, manifest, { patienceMs, isUrgent });
  const member = memberOf(context, set, profile, name, manifest.spec.containers[0].name);
  const withinMs = options.timeoutMs ?? (isUrgent ? STALL_MS : START_MS);
  let pod: Pod | undefined;
  const holds = (found: Pod): boolean => {
    pod = found;
    return Boolean(found.status.podIP) && found.spec.containers.every((each) => runs(each.name)(found));
  };
  const whySilent = async (): Promise<string | null> => {
    await untilPod(context, { namespace, name, isHelper: true, withinMs, patienceMs, holds });
    return admits(context, { member, pod: pod!, profile }, login).then(
      () => null,
      () => `${name} is starting. See: kubectl logs ${name} -n ${namespace}`,
    );
  };
  try {
    await waitUntil(run, 'the server accepts connections on its address', whySilent, withinMs);
  } catch (error) {
    if (!(error instanceof OperationError) || error instanceof HelperLost) throw error;
    // The pod is about to be deleted. Its log only adds detail, so a failure to read it is ignored.
    const log = await context.client.logs?.({ ...member.place, tailLines: 8 }).catch(() => '');
    const details = [
      log?.trim() && !error.message.includes('its log') && `The end of its log:\n${log.trimEnd().replace(/^/gm, '  ')}`,
      given !== wanted && `To fit a quota, it had only ${given} of memory`,
    ];
    throw new OperationError([error.message, ...details].filter(Boolean).join('\n'));
  }
  return { member, profile, pod: pod!, stop: () => removeHelper(run, namespace, name) };
}
