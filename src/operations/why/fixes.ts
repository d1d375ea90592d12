import { controllerOf } from '../../client/meta.ts';
import { deletePod, kubectl, logsOf, mergePatch } from '../base/commands.ts';
import { classOf } from '../base/facts/claim-gates.ts';
import { isPerdure, ZONE_LABEL } from '../base/facts/node-facts.ts';
import { revisionLabel } from '../base/facts/pod-facts.ts';
import { longerTimeouts, timedOutProbes } from '../base/facts/probes.ts';
import { podsOfWorkload, workloadOf } from '../base/facts/workloads.ts';
import { type DataEffect, type Fix, fix, keepsData, risk } from '../base/finding.ts';
import type { Container, PersistentVolumeClaim, Pod } from '../base/observed.ts';
import { type Subject, shortKind, subjectOf } from '../base/subject.ts';
import { listed, namesOf } from '../base/text.ts';
import type { World } from '../base/world.ts';
import { resizeCommand } from './day-two.ts';

/** Fixes that several causes offer. */

export const describeFix = ({ kind, namespace, name }: Subject, does = `describe the ${kind}`): Fix =>
  fix(does, kubectl(namespace, 'describe', shortKind(kind), name));

export const describePod = (pod: Pod): Fix => describeFix(subjectOf('Pod', pod), 'describe the pod');

export const readLog = ({ metadata }: Pod, container: string, previous = false): Fix =>
  fix(
    previous ? 'read the log of the previous run' : 'read the log',
    logsOf(metadata.namespace ?? '', metadata.name ?? '', container, previous),
  );

export const editCommand = ({ kind, namespace, name }: Subject): string =>
  kubectl(namespace, 'edit', shortKind(kind), name);

/** A strategic merge patch of a workload's pod template. */
export function patchCommand({ kind, namespace, name }: Subject, podSpec: object): string {
  const spec = { template: { spec: podSpec } };
  const patch = { spec: kind === 'CronJob' ? { jobTemplate: { spec } } : spec };
  return kubectl(namespace, 'patch', shortKind(kind), name, '-p', JSON.stringify(patch));
}

/**
 * Whether the controller replaces an unready pod by itself after a template change. A StatefulSet with OrderedReady
 * does not: it waits for the pod to become Ready first.
 */
function rollsOut(workload: Subject, pod: Pod, world: World): boolean {
  const { podManagementPolicy, updateStrategy } = world.find(workload)?.spec ?? {};
  if (workload.kind === 'ReplicaSet' || updateStrategy?.type === 'OnDelete') return false;
  return workload.kind !== 'StatefulSet' || (podManagementPolicy === 'Parallel' && revisionLabel(pod) !== '');
}

/**
 * Suggests a change to the template of an unready pod. Returns no fix for a bare pod, which has no template, or for a
 * Job, whose template is immutable.
 */
export function templateFix(
  pod: Pod,
  world: World,
  does: string,
  command: (workload: Subject) => string,
  data: DataEffect = keepsData,
): readonly Fix[] {
  const workload = workloadOf(pod, world);
  if (workload === undefined || workload.kind === 'Job') return [];
  if (workload.kind === 'CronJob') return [fix(`${does} (applies from the next Job on)`, command(workload), data)];
  if (rollsOut(workload, pod, world)) return [fix(`${does} (triggers a rollout)`, command(workload), data)];
  const name = pod.metadata.name ?? '';
  return [
    fix(
      `${does}, then delete ${name}, which the ${workload.kind} will not replace on its own`,
      [command(workload), deletePod(workload.namespace, name)],
      data,
    ),
  ];
}

/** Raises the timeout of the probes that timed out; empty if none did. */
export function probeTimeoutFix(pod: Pod, container: Container, world: World): readonly Fix[] {
  const probes = timedOutProbes(pod, container, world);
  if (probes.length === 0) return [];
  const { spec, seconds } = longerTimeouts(container, probes);
  return templateFix(pod, world, `raise timeoutSeconds to ${seconds}`, (workload) => patchCommand(workload, spec));
}

/** Deletes a member's claim and its pod, so that the StatefulSet recreates both. */
export const replaceClaim = (namespace: string, claim: string, pod: string): readonly string[] => [
  kubectl(namespace, 'delete', 'pvc', claim, '--wait=false'),
  deletePod(namespace, pod),
];

export const expandClaim = ({ metadata }: PersistentVolumeClaim, storage: string): string =>
  mergePatch(metadata.namespace, 'pvc', metadata.name ?? '', { spec: { resources: { requests: { storage } } } });

/** Expands claims of one StorageClass. If the class forbids expansion, the fix enables it first. */
export function expansionFix(claims: readonly PersistentVolumeClaim[], storage: string, world: World): Fix {
  const storageClass = classOf(claims[0]!, world);
  const resize = storageClass && resizeCommand(claims[0]!, storage, world);
  const does = `expand ${listed(namesOf(claims))} to ${storage}${resize ? ', along with any smaller peers and the template' : ''}`;
  const commands = resize ? [resize] : claims.map((claim) => expandClaim(claim, storage));
  if (storageClass === undefined || storageClass.allowVolumeExpansion === true) return fix(does, commands);
  const name = storageClass.metadata.name ?? '';
  return fix(`if the driver of StorageClass ${name} supports expansion, allow it and ${does}`, [
    mergePatch(undefined, 'storageclass', name, { allowVolumeExpansion: true }),
    ...commands,
  ]);
}

export const findFinalizerOwner = ({ kind, namespace, name }: Subject): Fix =>
  fix(
    'find the controller that added the finalizer, and check that it is running',
    kubectl(namespace, 'get', shortKind(kind), name, '-o', 'yaml', '--show-managed-fields'),
  );

export const removeFinalizers = ({ kind, namespace, name }: Subject): Fix =>
  fix(
    'remove the finalizers',
    mergePatch(namespace, shortKind(kind), name, { metadata: { finalizers: null } }),
    risk('the cleanup that a finalizer guards, such as a switchover or a backup, is skipped'),
  );

export const restartPerdure = (option: string): Fix =>
  fix(`restart Perdure with ${option} in addition to its current options`, [
    'perdure down',
    `perdure up --detach ${option}`,
  ]);

/** Suggests restarting a Perdure cluster with an extra node or zone. Empty on other clusters. */
export function addPerdureNode(world: World, topologyKeys: readonly string[] = []): readonly Fix[] {
  if (!isPerdure(world)) return [];
  const { nodes } = world.observed;
  const zones = topologyKeys.includes(ZONE_LABEL) ? ' --zones ZONES' : '';
  return [restartPerdure(`--nodes ${nodes.length + 1}${zones}`)];
}

export const ROLLBACK_RISK = risk('the old version may be unable to read data that the new version has written');
export const SPLIT_BRAIN_RISK = risk('if the old process is still running, two pods write as the same member');
export const OVERRIDE_RISK = risk('it skips this check, so writes may stop or be lost');

export const CHECK_CONTROLLER_MANAGER = fix(
  'check that kube-controller-manager is running and renews its Lease',
  kubectl('kube-system', 'get', 'lease', 'kube-controller-manager', '-o', 'yaml'),
);

/**
 * Suggests the Recreate strategy if a Deployment's rolling update is deadlocked: the new `pod` waits for a volume that
 * an old pod, one of `holders`, still uses.
 */
export function recreateStrategyFix(pod: Pod, holders: readonly Pod[], world: World): readonly Fix[] {
  const workload = workloadOf(pod, world);
  if (workload?.kind !== 'Deployment') return [];
  const isOlderRevision = (holder: Pod): boolean =>
    controllerOf(holder)?.uid !== controllerOf(pod)?.uid && podsOfWorkload(workload, world).includes(holder);
  if (!holders.some(isOlderRevision)) return [];
  return [
    fix(
      'set the strategy to Recreate, because a rolling update stops the old pod only after the new one is Ready',
      mergePatch(workload.namespace, 'deploy', workload.name, {
        spec: { strategy: { type: 'Recreate', rollingUpdate: null } },
      }),
      risk('the service is down during each rollout; the volume is kept'),
    ),
  ];
}
