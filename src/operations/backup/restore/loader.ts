import { quantityValue } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Container, Pod, StatefulSet } from '../../base/observed.ts';
import { backupMethodOf } from '../../databases/backup-methods.ts';
import { NO_SHELL } from '../../databases/shell/script.ts';
import { containerFor } from '../../members/index.ts';
import { initLender, launcherOf } from '../../members/lent-shell/containers.ts';
import { helperAnnotations, helperPod } from '../../workload/pods/helper-pod.ts';
import { spreadLike } from '../../workload/pods/spread.ts';
import { isWithin } from '../../workload/survey.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { firstMember, isDeployment, TEMPLATE_HASH } from '../../workload/workload.ts';
import { neededInitContainers } from './isolation.ts';
import type { DatabaseTarget, Target } from './target.ts';

/** The name of the container in which the profile's `load` command runs, and of that container's scratch volume. */
export const LOADER = 'perdure-restore';
/**
 * The loader container waits for this file. Creating the file ends that container, so that the member's pod can start.
 */
export const LOADED_FILE = `/${LOADER}/loaded`;
const SCRATCH = { name: LOADER, mountPath: `/${LOADER}` };
const LOADER_LABEL = 'perdure.dev/loader';
const WAIT = `trap "exit 1" TERM; until [ -e ${LOADED_FILE} ]; do sleep 1 & wait $!; done`;

type Loading = Pick<DatabaseTarget, 'set' | 'profile'> & {
  readonly storage: Pick<Target['storage'], 'writable' | 'dataPaths' | 'loadsInMember' | 'laterMember'>;
};

export const loaderPodName = ({ set, storage }: Pick<Loading, 'set' | 'storage'>): string =>
  storage.loadsInMember ? firstMember(set) : `${storage.laterMember ?? set.metadata.name}-restore`;

/** The `pod-template-hash` of a restored Deployment's first ReplicaSet. */
export const RESTORED_HASH = 'restored';

/** The labels that the workload's controller gives the first pod, except a StatefulSet's revision label. */
export const memberLabels = (set: StatefulSet): Readonly<Record<string, string>> => ({
  ...set.spec.template.metadata?.labels,
  ...(isDeployment(set)
    ? { [TEMPLATE_HASH]: RESTORED_HASH }
    : {
        'statefulset.kubernetes.io/pod-name': firstMember(set),
        'apps.kubernetes.io/pod-index': String(set.spec.ordinals?.start ?? 0),
      }),
});

/**
 * Sets the container's downward API variables to the first member's name and labels, as literal values. The loader pod
 * cannot have those labels itself, because the StatefulSet's Services would then select it.
 */
export function asMember(set: StatefulSet, container: Container): Container {
  const labels = memberLabels(set);
  const env = container.env?.map((variable) => {
    const path = variable.valueFrom?.fieldRef?.fieldPath ?? '';
    const value =
      path === 'metadata.name' ? firstMember(set) : labels[/^metadata\.labels\['(.*)'\]$/.exec(path)?.[1] ?? ''];
    return value === undefined ? variable : { name: variable.name, value };
  });
  return { ...container, ...(env && { env }) };
}

/** Returns a `hostAliases` entry that resolves the first member's DNS names to loopback. */
function ownAlias(set: StatefulSet): object {
  const { namespace } = set.metadata;
  const name = [firstMember(set), set.spec.serviceName].filter(Boolean).join('.');
  const domains = ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`];
  return { ip: '127.0.0.1', hostnames: domains.map((domain) => name + domain) };
}

function withRoomToLoad(container: Container, profile: Loading['profile']): Container {
  const { requests, limits } = container.resources ?? {};
  const needed = backupMethodOf(profile)?.loaderMemory;
  const hasRoom = !needed || !limits?.memory || quantityValue(limits.memory) >= quantityValue(needed);
  if (hasRoom) return container;
  const resources = {
    requests: { memory: limits.memory, ...requests },
    limits: { ...limits, memory: needed },
  };
  return { ...container, resources } as Container;
}

/**
 * Builds a copy of the database's container that only waits, so that the restore can run commands in it. The workload's
 * volumes are mounted read-only, except those in `storage.writable`.
 */
function loaderContainer({ set, profile, storage }: Loading, lendsShell: boolean): Container {
  const { image, imagePullPolicy, env, envFrom, resources, securityContext, workingDir, volumeMounts, volumeDevices } =
    asMember(set, withRoomToLoad(containerFor(set, profile)!, profile));
  const mounts = (volumeMounts ?? []).flatMap((mount) => {
    if (storage.writable.includes(mount.name)) return mount;
    // Drop mounts inside the data directory. A configuration file that is mounted there is also in the backup, and
    // could not be unpacked over the mount.
    return storage.dataPaths.some((path) => isWithin(mount.mountPath, path)) ? [] : { ...mount, readOnly: true };
  });
  return {
    ...{ name: LOADER, image, imagePullPolicy, env, envFrom, resources, securityContext, workingDir, volumeDevices },
    command: [...(lendsShell ? launcherOf(LOADER) : []), 'sh', '-c', WAIT],
    volumeMounts: [...mounts, SCRATCH],
  } as Container;
}

export function loaderState({ status }: Pod): 'running' | 'lacks-shell' | undefined {
  const all = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  const { state, lastState } = all.find(({ name }) => name === LOADER) ?? {};
  if (state?.running !== undefined) return 'running';
  const failures = [state?.waiting, state?.terminated, lastState?.terminated];
  // CRI-O quotes the runtime's message.
  return failures.some((each) => NO_SHELL.test(each?.message?.replaceAll('\\', '') ?? '')) ? 'lacks-shell' : undefined;
}

/**
 * Builds the pod in which a backup is loaded. It has the first member's volumes, user, variables and init containers.
 * - Normally it is a helper pod that starts no database.
 * - With `storage.loadsInMember`, it is the member's own pod, which the workload's controller adopts later. An extra
 *   init container keeps the database from starting while the backup is loaded.
 *
 * `group` lists the StatefulSets that are restored together. If it is given, the loader pods are spread across the
 * nodes by the same rules as the members. With `lendsShell`, an init container gives the loader a shell.
 */
export function loaderPod(target: Loading, group?: readonly StatefulSet[], lendsShell = false): KubeObject {
  const { set, storage } = target;
  const loader = loaderContainer(target, lendsShell);
  const lenders = lendsShell ? [initLender(set, loader, SCRATCH)] : [];
  const { metadata, spec } = set.spec.template;
  const inits = (spec.initContainers ?? []).map((each) => asMember(set, each));
  const common = {
    ...spec,
    hostname: firstMember(set),
    volumes: [...volumesOf(set, firstMember(set)), { name: LOADER, emptyDir: {} }],
  };
  const name = loaderPodName(target);
  const labels = group && { [LOADER_LABEL]: set.metadata.name };
  const workloads = Object.fromEntries((group ?? []).map((each) => [each.metadata.name, each]));
  if (!storage.loadsInMember)
    return helperPod(
      set,
      { name, labels, annotations: helperAnnotations(set) },
      {
        ...common,
        ...(group && spreadLike(set, { key: LOADER_LABEL, workloads })),
        ...(backupMethodOf(target.profile)?.resolvesOwnName && {
          hostAliases: [...(spec.hostAliases ?? []), ownAlias(set)],
        }),
        initContainers: [...neededInitContainers(inits), ...lenders],
        containers: [loader],
        terminationGracePeriodSeconds: 1,
      },
      neededInitContainers(inits).length > 0 ? 'inherited' : 'none',
    );
  const initContainers = [...inits, ...lenders, loader];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      annotations: metadata?.annotations,
      // Give a Deployment's pod its labels at creation. Adding them later would race with the ReplicaSet controller: if
      // its cache still had the unlabelled pod, it would start a second pod.
      ...(isDeployment(set) && { labels: memberLabels(set) }),
    },
    spec: { ...common, subdomain: set.spec.serviceName ?? spec.subdomain, initContainers },
  } as KubeObject;
}
