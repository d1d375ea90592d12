// The pod that fills a replica's new volumes while the replica still has its old ones.

import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { LOADER, loaderPod, loaderState } from '../../backup/restore/loader.ts';
import { OperationError } from '../../base/context.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import type { Member as Replica } from '../../base/facts/set-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { create, removeHelper } from '../../custody/created.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import type { DataProfile } from '../../members/index.ts';
import { noteShell } from '../../members/lent-shell/with-shell.ts';
import { nameOf } from '../../workload/objects.ts';
import { admittedWithin } from '../../workload/pods/admit.ts';
import { bySize } from '../../workload/pods/sizes.ts';
import { untilPod } from '../../workload/pods/wait.ts';
import { type Member, memberOf } from '../../workload/transfer/member.ts';
import { kindOf, volumesOf } from '../../workload/volumes.ts';
import type { Run } from '../change.ts';
import { placedLike, selectorOf } from '../volumes/placement.ts';

const START_MS = 15 * 60_000;
const QUOTA_MS = 60_000;

const FIND_UNWRITABLE = `for path; do
  while [ ! -e "\${path:-/}" ]; do path=\${path%/*}; done
  [ -w "\${path:-/}" ] || { echo "$path"; break; }
done`;

export interface Loading {
  readonly set: StatefulSet;
  readonly profile: DataProfile;
  readonly member: Replica;
  /** The volumeClaimTemplates whose claims are replaced, and the ID under which their new claims are parked. */
  readonly templates: readonly string[];
  readonly id: string;
  /** The directories that will be written. */
  readonly paths: readonly string[];
}

/** The StatefulSet as if the member were its first, and without the volumes that the running member may be using. */
function confined({ set, member, templates }: Loading, runsInits: boolean): StatefulSet {
  const { spec } = set.spec.template;
  const kept = volumesOf(set, member.name)
    .filter((each) => templates.includes(each.name) || each.emptyDir || kindOf(set, each) === 'api')
    .map(({ name }) => name);
  const confine = (container: (typeof spec.containers)[number]) => ({
    ...container,
    volumeMounts: container.volumeMounts?.filter(({ name }) => kept.includes(name)),
  });
  const pod = {
    ...spec,
    containers: spec.containers.map(confine),
    initContainers: runsInits ? spec.initContainers?.map(confine) : [],
    volumes: spec.volumes?.filter(({ name }) => kept.includes(name)),
  };
  const volumeClaimTemplates = set.spec.volumeClaimTemplates?.filter(({ metadata }) => kept.includes(metadata.name!));
  const template = { ...set.spec.template, spec: pod };
  return {
    ...set,
    spec: { ...set.spec, ordinals: { start: member.ordinal }, volumeClaimTemplates, template },
  } as StatefulSet;
}

/** Whether the member could not follow its new volumes to another node, for a reason that the loader does not share. */
function isTiedToNode({ set, member, templates }: Loading): boolean {
  const { topologySpreadConstraints = [] } = set.spec.template.spec;
  return (
    claimNames(member.pod!).length > templates.length ||
    topologySpreadConstraints.some(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
  );
}

export function seedLoaderPod(loading: Loading, { runsInits = false, lendsShell = false } = {}): KubeObject {
  const { profile, member, templates, id, paths } = loading;
  const set = confined(loading, runsInits);
  const writable = volumesOf(set, member.name).flatMap((each) => (kindOf(set, each) === 'api' ? [] : each.name));
  const storage = { writable, dataPaths: paths, loadsInMember: false, laterMember: member.name };
  const node = member.pod?.spec.nodeName;
  const pod = placedLike(loaderPod({ set, profile, storage }, undefined, lendsShell), set, member.name, node);
  const volumes = pod.spec.volumes.map((volume: { readonly name: string }) =>
    templates.includes(volume.name)
      ? { name: volume.name, persistentVolumeClaim: { claimName: parkedName(`${volume.name}-${member.name}`, id) } }
      : volume,
  );
  const nodeAffinity =
    node !== undefined && isTiedToNode(loading)
      ? { requiredDuringSchedulingIgnoredDuringExecution: selectorOf({ node }) }
      : pod.spec.affinity.nodeAffinity;
  return { ...pod, spec: { ...pod.spec, volumes, affinity: { ...pod.spec.affinity, nodeAffinity } } };
}

/** The loader with ever smaller limits. It requests little, because the member still has its place on the node. */
export const loaderSizes = (pod: KubeObject): readonly KubeObject[] => bySize(pod).slice(1);

export interface Loader extends Member {
  stop(): Promise<void>;
}

/**
 * Starts the loader. The member's init containers run only if the new volumes are not writable without them, because
 * they may also copy data from another member.
 * @throws OperationError
 */
export async function startLoader(
  run: Run,
  loading: Loading,
  variant: { readonly runsInits?: boolean; readonly lendsShell?: boolean } = {},
): Promise<Loader> {
  const { context, options } = run;
  const { namespace } = options;
  const { set, profile, paths } = loading;
  const pod = await admittedWithin(context, set, loaderSizes(seedLoaderPod(loading, variant)), QUOTA_MS);
  const name = nameOf(pod);
  const stop = () => removeHelper(run, namespace, name);
  await create(run, { ...PODS, namespace }, pod, { patienceMs: QUOTA_MS });
  let state: ReturnType<typeof loaderState>;
  await untilPod(context, {
    namespace,
    name,
    isHelper: true,
    withinMs: options.timeoutMs ?? START_MS,
    patienceMs: QUOTA_MS,
    holds(found) {
      state = loaderState(found);
      return state !== undefined;
    },
  });
  noteShell(context.client, { namespace, pod: name, container: LOADER }, variant.lendsShell === true);
  if (state !== 'running' && !variant.lendsShell)
    return stop().then(() => startLoader(run, loading, { ...variant, lendsShell: true }));
  const loader = memberOf(context, set, profile, name, LOADER);
  const unwritable = (await loader.text(['sh', '-c', FIND_UNWRITABLE, 'sh', ...paths])).trim();
  if (unwritable === '') return { ...loader, stop };
  if (!variant.runsInits && set.spec.template.spec.initContainers?.length)
    return stop().then(() => startLoader(run, loading, { ...variant, runsInits: true }));
  throw new OperationError(
    `the database's user cannot write to ${unwritable} on a new volume. Add securityContext.fsGroup to the pod template`,
  );
}
