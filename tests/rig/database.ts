import { readFileSync } from 'node:fs';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { parseAllDocuments } from 'yaml';
import { HttpClient } from '../../src/client/http.ts';
import { parseKubeconfig } from '../../src/client/kubeconfig.ts';
import { PODS, STATEFUL_SETS } from '../../src/client/resources.ts';
import { DATA_POLICIES } from '../../src/operations/base/data-policy.ts';
import { perdure } from './cli.ts';
import type { Cluster } from './cluster.ts';
import { makeRoomToScale } from './install.ts';
import type { Kube } from './kubectl.ts';
import { Writer } from './writer.ts';

const EXEC_TIMEOUT_MS = 120_000;

export const connect = async ({ kubeconfig }: Cluster) =>
  new HttpClient(await parseKubeconfig(readFileSync(kubeconfig, 'utf8')));

/** The objects of a YAML file, as kubectl reads it. They share no value, even where it has anchors. */
export const readManifests = (path: string) => parseManifests(readFileSync(path, 'utf8'));
export const parseManifests = (yaml: string) =>
  parseAllDocuments(yaml, { version: '1.1' }).map((document) => JSON.parse(JSON.stringify(document.toJS())));

/** The codes in `details.causes` of a denied request. Empty if it was allowed. */
export const causesOf = (request: Promise<unknown>): Promise<string[]> =>
  request.then(
    () => [],
    (error) => error.status?.details?.causes?.map(({ reason }) => reason) ?? [error.message],
  );

export interface Names {
  readonly namespace: string;
  readonly policy: string;
  /** The StatefulSet that is scaled. */
  readonly set: string;
}

/** A database as a user of the cluster sees it: all StatefulSets of a namespace, and their DataPolicy. */
export class Database {
  readonly cluster: Cluster;
  readonly api: HttpClient;
  readonly kube: Kube;
  readonly policy: string;
  readonly set: string;
  readonly writer = new Writer(this);

  constructor(cluster: Cluster, api: HttpClient, { namespace, policy, set }: Names) {
    this.cluster = cluster;
    this.api = api;
    this.kube = cluster.kube.in(namespace);
    this.policy = policy;
    this.set = set;
  }

  in = (resource) => ({ ...resource, namespace: this.kube.namespace });
  sets = async () => (await this.api.list(this.in(STATEFUL_SETS))).items;
  pod = (name: string) => this.api.get(this.in(PODS), name);
  isReady = async (name: string): Promise<boolean> =>
    (await this.pod(name)).status.conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
  address = async (name: string): Promise<string> => (await this.pod(name)).status.podIP;
  pods = async () =>
    (await this.api.list(this.in(PODS), { labelSelector: 'statefulset.kubernetes.io/pod-name' })).items;
  status = async () => (await this.api.get(this.in(DATA_POLICIES), this.policy)).status ?? {};
  configure = (spec: object) => this.api.patch(this.in(DATA_POLICIES), this.policy, 'merge', { spec });
  replicas = async () => (await this.api.get(this.in(STATEFUL_SETS), this.set)).spec.replicas;
  change = (spec: object, set = this.set) => this.api.patch(this.in(STATEFUL_SETS), set, 'merge', { spec });

  scale = async (replicas: number, set = this.set) => {
    await makeRoomToScale(this.kube, set, replicas);
    return this.change({ replicas }, set);
  };

  /** The causes for which an eviction is refused. If there are none, the pod is evicted. */
  evict = (name: string, deleteOptions?: object) =>
    causesOf(
      this.api.createSub(this.in(PODS), name, 'eviction', {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name, namespace: this.kube.namespace },
        deleteOptions,
      }),
    );
  delete = (name: string) => causesOf(this.api.delete(this.in(PODS), name));

  /** Runs a command in a pod's first container, and returns its trimmed output. Cheaper than kubectl. */
  async exec(pod: string, command: readonly string[], input?: string | Buffer): Promise<string> {
    const container = (await this.pod(pod)).spec.containers[0].name;
    const output = new PassThrough();
    const printed = text(output);
    const streams = {
      output,
      signal: AbortSignal.timeout(EXEC_TIMEOUT_MS),
      ...(input && { input: Readable.from([Buffer.from(input)]) }),
    };
    await this.api
      .exec({ namespace: this.kube.namespace, pod, container, command }, streams)
      .finally(() => output.end());
    return (await printed).trim();
  }

  why = async (set = this.set) =>
    JSON.parse(
      await perdure(
        'why',
        `sts/${set}`,
        '--kubeconfig',
        this.cluster.kubeconfig,
        '-n',
        this.kube.namespace,
        '-o',
        'json',
      ),
    );

  /** The StatefulSets that are not complete, up to date and Ready, and the pods that are terminating. */
  async changing(): Promise<string[]> {
    const behind = (await this.sets()).filter(
      ({ metadata, spec, status }) =>
        status.observedGeneration !== metadata.generation ||
        [status.replicas, status.readyReplicas, status.updatedReplicas].some((count = 0) => count !== spec.replicas),
    );
    const terminating = (await this.pods()).filter(({ metadata }) => metadata.deletionTimestamp);
    return [...behind, ...terminating].map(({ metadata }) => metadata.name);
  }
}
