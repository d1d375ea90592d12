import { readFileSync } from 'node:fs';
import { HttpClient } from '../../../src/client/http.ts';
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts';
import { PODS, STATEFUL_SETS } from '../../../src/client/resources.ts';
import type { Kube } from '../../e2e/support/kubectl.ts';
import type { Cluster } from './cluster.ts';
import { perdure } from './commands.ts';
import { Operated, soon } from './operated.ts';
import { Writer } from './trial-client.ts';

export const PATIENCE_MS = 1_500_000;

/** The codes in `details.causes` of a denied request. Empty if it was allowed. */
const causesOf = (request: Promise<unknown>): Promise<string[]> =>
  request.then(
    () => [],
    (error) => error.status?.details?.causes?.map(({ reason }) => reason) ?? [error.message],
  );

/** The database of a trial: all StatefulSets in the namespace `default`. */
export class TrialSet {
  readonly cluster: Cluster;
  readonly kube: Kube;
  /** Its DataPolicy and pods. */
  readonly db: Operated;
  readonly api: HttpClient;
  readonly writer: Writer;
  /** The StatefulSet that is drained and scaled. */
  readonly set: string;
  readonly hasPolicy: boolean;

  private constructor(cluster: Cluster, db: Operated, api: HttpClient, set: string, hasPolicy: boolean) {
    this.cluster = cluster;
    this.kube = db.kube;
    this.db = db;
    this.api = api;
    this.writer = new Writer(api);
    this.set = set;
    this.hasPolicy = hasPolicy;
  }

  static async of(cluster: Cluster, name: string, set: string, hasPolicy: boolean) {
    const api = new HttpClient(await parseKubeconfig(readFileSync(cluster.kubeconfig, 'utf8')));
    return new TrialSet(cluster, await Operated.in(cluster, name), api, set, hasPolicy);
  }

  #sets = { ...STATEFUL_SETS, namespace: 'default' };
  sets = async () => (await this.api.list(this.#sets)).items;
  replicas = async () => (await this.api.get(this.#sets, this.set)).spec.replicas;
  scale = (replicas: number, set = this.set) => this.api.patch(this.#sets, set, 'merge', { spec: { replicas } });
  /** Runs a shell script in a pod's first container. */
  sh = (pod: string, script: string, input = '') =>
    this.kube.ok(['exec', '-i', pod, '--', 'sh', '-c', script], { input });

  /** The members' facts, as `perdure why` queries them. */
  async facts(set = this.set) {
    const { kubeconfig } = this.cluster;
    return JSON.parse(await perdure('why', `sts/${set}`, '--kubeconfig', kubeconfig, '-n', 'default', '-o', 'json'))
      .data;
  }

  /** The causes for which an eviction is refused. If there are none, the pod is evicted. */
  evict = (name: string) =>
    causesOf(
      this.api.createSub({ ...PODS, namespace: 'default' }, name, 'eviction', {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata: { name, namespace: 'default' },
      }),
    );

  /** Changes the image of the first container, and returns the causes for which that is refused. */
  setImage = (value: string, set = this.set) =>
    causesOf(
      this.api.patch(this.#sets, set, 'json', [
        { op: 'replace', path: '/spec/template/spec/containers/0/image', value },
      ]),
    );

  /** What is not at rest yet: StatefulSets, pods or the policy. */
  async #unsettled(): Promise<string[]> {
    const [sets, pods] = [await this.sets(), await this.db.pods()];
    const behind = sets.filter(
      ({ metadata, spec, status }) =>
        status.observedGeneration !== metadata.generation ||
        [status.replicas, status.readyReplicas, status.updatedReplicas].some((count = 0) => count !== spec.replicas),
    );
    const names = [...behind, ...pods.filter(({ metadata }) => metadata.deletionTimestamp)].map(
      ({ metadata }) => metadata.name,
    );
    if (!this.hasPolicy) return names;
    const { phase, message, permit, action } = await this.db.status();
    return phase === 'Settled' && !permit && !action ? names : [...names, `${phase}: ${message}`];
  }

  /** Every pod is up to date and Ready, the policy has nothing to do, and every member reports that it is healthy. */
  async settled(timeoutMs = PATIENCE_MS) {
    await soon(() => this.#unsettled(), timeoutMs).toEqual([]);
    const unhealthy = async () => {
      const running = (await this.replicas()) > 0 ? undefined : (await this.sets()).find(({ spec }) => spec.replicas);
      const { members, verdicts } = await this.facts(running?.metadata.name);
      return members.filter(({ healthy, role }) => !(verdicts ? healthy?.value : role));
    };
    await soon(unhealthy, Math.min(timeoutMs, 300_000)).toEqual([]);
  }
}
