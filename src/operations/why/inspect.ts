import type { Clock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { PodLogs } from '../../client/exec.ts';
import { objectKey, splitKey } from '../../client/meta.ts';
import { NODES, SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import type { ContainerLog, VolumeUsage } from '../base/evidence.ts';
import { claimNames } from '../base/facts/pod-facts.ts';
import { isLive, nodeLost } from '../base/facts/pod-gates.ts';
import { isWorkload, podsOfSubject } from '../base/facts/workloads.ts';
import type { Observed, Pod } from '../base/observed.ts';
import type { Subject } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { evidenceSubjects, runsToRead } from './evidence.ts';
import { analyse } from './explain.ts';
import { observe } from './observe.ts';

/** More than is shown, so that errors above a long stack trace are found. */
const LOG_LINES = 200;
/** Logs and volume statistics come from a kubelet, which may hang. */
const KUBELET_TIMEOUT_MS = 8000;
const MAX_NODES = 20;

type InspectClient = Client & Partial<PodLogs>;

interface Summary extends KubeObject {
  readonly pods?: readonly {
    readonly volume?: readonly (Partial<VolumeUsage> & {
      readonly pvcRef?: { readonly namespace: string; readonly name: string };
    })[];
  }[];
}

export function withKubeletTimeout<T>(clock: Clock, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(KUBELET_TIMEOUT_MS, () =>
      reject(new Error(`no response within ${KUBELET_TIMEOUT_MS / 1000} s`)),
    );
    work.then(resolve, reject).finally(() => timer.cancel());
  });
}

export const readErrorText = (error: unknown, permission: string): string =>
  error instanceof StatusError && error.reason === 'Forbidden'
    ? `forbidden (needs get on ${permission})`
    : (error as Error).message;

export function readLogs(client: PodLogs, clock: Clock, pods: readonly Pod[], world: World): Promise<ContainerLog[]> {
  const requests = pods.flatMap((pod) =>
    runsToRead(pod, world).map(async (run): Promise<ContainerLog> => {
      const request = { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name ?? '', ...run };
      if (nodeLost(pod, world)) return { ...request, error: `node ${pod.spec.nodeName} is not ready` };
      return withKubeletTimeout(clock, client.logs({ ...request, tailLines: LOG_LINES })).then(
        (text) => ({ ...request, text }),
        (error) => ({ ...request, error: readErrorText(error, 'pods/log') }),
      );
    }),
  );
  return Promise.all(requests);
}

/** The Secrets that a pod's containers can read, as variables or as files. */
function secretNames({ containers, initContainers = [], volumes = [] }: Pod['spec']): readonly string[] {
  const variables = [...initContainers, ...containers].flatMap(({ env = [], envFrom = [] }) => [
    ...env.map(({ valueFrom }) => valueFrom?.secretKeyRef?.name),
    ...envFrom.map(({ secretRef }) => secretRef?.name),
  ]);
  const files = volumes.flatMap(({ secret, projected }) => [
    secret?.secretName,
    ...(projected?.sources ?? []).map((source) => source.secret?.name),
  ]);
  return [...variables, ...files].filter((name) => name !== undefined);
}

/** The values of the Secrets that these pods, or these workloads' templates, use. */
async function readSecrets(client: Client, objects: readonly KubeObject[]) {
  const keys = objects.flatMap(({ metadata, spec }) => {
    const podSpec = spec?.containers === undefined ? spec?.template?.spec : spec;
    return podSpec === undefined ? [] : secretNames(podSpec).map((name) => objectKey(metadata.namespace, name));
  });
  let error: string | undefined;
  const secrets = await Promise.all(
    [...new Set(keys)].map(splitKey).map(({ namespace, name }) =>
      client.get({ ...SECRETS, namespace }, name).catch((failure: unknown) => {
        if (!(failure instanceof StatusError && failure.reason === 'NotFound'))
          error = readErrorText(failure, 'secrets');
        return undefined;
      }),
    ),
  );
  const encoded = secrets.flatMap((secret) => Object.values<string>(secret?.data ?? {}));
  return { values: encoded.map((value) => Buffer.from(value, 'base64').toString()), error };
}

/** Asks a kubelet how full its mounted claims are. */
export async function readNodeUsage(client: Client, clock: Clock, node: string): Promise<readonly VolumeUsage[]> {
  const { pods } = await withKubeletTimeout(clock, client.get<Summary>(NODES, node, 'proxy/stats/summary'));
  return (pods ?? [])
    .flatMap(({ volume }) => volume ?? [])
    .flatMap(({ pvcRef, capacityBytes, availableBytes, inodes, inodesFree }): VolumeUsage[] =>
      pvcRef === undefined || !capacityBytes || availableBytes === undefined
        ? []
        : [{ namespace: pvcRef.namespace, claim: pvcRef.name, capacityBytes, availableBytes, inodes, inodesFree }],
    );
}

/** Asks the kubelets of these pods. */
async function readVolumeUsage(client: Client, clock: Clock, pods: readonly Pod[], world: World) {
  const mounting = pods.filter((pod) => isLive(pod, world) && claimNames(pod).length > 0);
  const nodes = [...new Set(mounting.map(({ spec }) => spec.nodeName ?? ''))];
  let error = nodes.length > MAX_NODES ? `only ${MAX_NODES} of ${nodes.length} nodes were queried` : undefined;
  const usage = await Promise.all(
    nodes.slice(0, MAX_NODES).map((node) =>
      readNodeUsage(client, clock, node).catch((failure: unknown) => {
        error = readErrorText(failure, 'nodes/proxy');
        return [];
      }),
    ),
  );
  return { usage: usage.flat(), error };
}

/**
 * Lists the objects around the subject, as `observe` does, and then reads what only kubelets know: the logs of the pods that are
 * in trouble, and the usage of volumes. It also reads those pods' Secrets, so that `explain` can mask them. A client without
 * `logs` cannot reach kubelets, so only the Secrets are read with it.
 */
export async function inspect(client: InspectClient, subject: Subject, clock: Clock): Promise<Observed> {
  const observed = await observe(client, subject);
  const world = new World(observed, clock.now());
  const { roots, findings } = analyse(subject, world);
  const { pods, others, omitted } = evidenceSubjects(roots, findings, world);
  const troubled = pods.flatMap(({ namespace, name }) => world.pod(namespace, name) ?? []);
  // A workload's template names the Secrets of its deleted pods, whose events are still quoted.
  const workloads =
    pods.length > troubled.length
      ? [...roots, ...others].filter(isWorkload).flatMap((each) => world.find(each) ?? [])
      : [];
  const mounting = [...troubled, ...roots.flatMap((root) => podsOfSubject(root, world))];
  // Findings can quote the termination message of a pod that is omitted from the evidence, so its Secrets are read too.
  const reachesKubelets = client.logs !== undefined;
  const [secrets, logs, volumes] = await Promise.all([
    readSecrets(client, [...troubled, ...workloads, ...omitted.flatMap((each) => world.find(each) ?? [])]),
    reachesKubelets ? readLogs(client as PodLogs, clock, troubled, world) : undefined,
    reachesKubelets ? readVolumeUsage(client, clock, mounting, world) : undefined,
  ]);
  return {
    ...observed,
    secretValues: secrets.values,
    ...(logs && { logs }),
    ...(volumes && { volumeUsage: volumes.usage }),
    unseen: {
      ...observed.unseen,
      ...(secrets.error !== undefined && { secretValues: secrets.error }),
      ...(volumes?.error !== undefined && { volumeUsage: volumes.error }),
    },
  };
}
