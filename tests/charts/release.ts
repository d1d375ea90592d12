import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { HttpClient } from '../../src/client/http.ts';
import { PERSISTENT_VOLUME_CLAIMS, SECRETS } from '../../src/client/resources.ts';
import { PERDURE_BIN } from '../rig/cli.ts';
import type { Cluster } from '../rig/cluster.ts';
import { Database } from '../rig/database.ts';
import { fromConda } from '../rig/images/releases.ts';
import { start, stdoutOf } from '../rig/process.ts';
import { retry, until } from '../rig/waiting.ts';
import { importAs } from './images/index.ts';
import type { Subject } from './subjects.ts';

export const CHARTS = process.env.PERDURE_CHARTS;

/** A Helm release in its own namespace, with a client that writes to it. */
export class Release extends Database {
  readonly subject: Subject;
  /** What the user's values file holds by now. */
  readonly values: Record<string, string>;

  constructor(cluster: Cluster, api: HttpClient, namespace: string, subject: Subject) {
    const { set = `db-${subject.chart}` } = subject;
    super(cluster, api, { namespace, policy: set, set });
    this.subject = subject;
    this.values = { ...subject.values };
  }

  async #run(program: string, args: readonly string[], input?: string): Promise<string> {
    const where = ['--kubeconfig', this.cluster.kubeconfig, '-n', this.kube.namespace];
    return stdoutOf(start([program, ...args, ...where], { input }));
  }

  helm(verb: string, ...flags: string[]): Promise<string> {
    const values = Object.entries(this.values).map(([key, value]) => `--set=${key}=${value}`);
    const chart = verb === 'uninstall' ? [] : [resolve(CHARTS, this.subject.chart), ...values];
    const args = [verb, 'db', ...chart, ...flags];
    return this.#run(fromConda('kubernetes-helm=4.2.0', 'helm'), args);
  }

  perdure = (args: readonly string[], input?: string) =>
    this.#run(process.execPath, [PERDURE_BIN, ...args, '--yes', '--timeout=4m'], input);

  /** As the chart spells it. */
  async image(tag?: string): Promise<string> {
    return /image: "?([^"\s]+)/.exec(await this.helm('template', ...(tag ? [`--set=image.tag=${tag}`] : [])))[1];
  }

  secret = async (): Promise<Record<string, string>> =>
    this.subject.passwordKey ? (await this.api.get(this.in(SECRETS), this.set)).data : {};
  password = async () => atob((await this.secret())[this.subject.passwordKey] ?? '');

  async claimOf(member: string) {
    const [{ spec }] = await this.sets();
    return this.api.get(this.in(PERSISTENT_VOLUME_CLAIMS), `${spec.volumeClaimTemplates[0].metadata.name}-${member}`);
  }

  members = async (): Promise<string[]> =>
    (await this.pods()).map(({ metadata }) => metadata.name).filter((name) => name.startsWith(`${this.set}-`));
  resumeWrites = () => this.writer.call('resume', this.subject.intervalMs ?? 50);
  settled = () => until(`${this.set} has settled`, async () => (await this.changing()).length === 0, 1_200_000);

  /** Gives the writer the password that is in the Secret now. */
  async logIn(): Promise<void> {
    const { adapter, env } = this.subject;
    await this.writer.call('connect', readFileSync(adapter, 'utf8'), env(await this.password()));
  }

  /** The members whose pod or containers are replaced by `action`, or by a rollout that it starts. */
  async restartedBy(action: () => Promise<unknown>): Promise<string[]> {
    const life = ({ metadata, status }) =>
      `${metadata.uid} ${status.containerStatuses.map(({ restartCount }) => restartCount)}`;
    const before = (await this.pods()).map(life);
    await action();
    await this.settled();
    return (await this.pods()).filter((pod) => !before.includes(life(pod))).map(({ metadata }) => metadata.name);
  }

  async install(): Promise<void> {
    const { build, builds = {}, objects, upgrade } = this.subject;
    if (build) {
      const images = [await this.image(), ...(upgrade ? [await this.image(upgrade.tag)] : [])];
      await importAs(this.cluster.dataDir, images, build);
    }
    for (const [repository, each] of Object.entries(builds)) {
      const images = new Set((await this.helm('template')).match(/(?<=image: "?)[^"\s]+/g));
      const names = [...images].filter((image) => image.includes(`${repository}:`));
      await importAs(this.cluster.dataDir, names, each);
    }
    if (objects) {
      await this.kube.ok(['create', 'namespace', this.kube.namespace]);
      await this.kube.apply(...objects());
    }
    await this.helm('install', '--create-namespace');
    await this.startWriter();
  }

  async startWriter(): Promise<void> {
    const { prepare, packages } = this.subject;
    await this.writer.startIdle({ adapter: join(import.meta.dirname, 'clients/timed.mjs'), packages });
    await this.settled();
    // Bitnami's readiness probe also accepts the temporary server that its entrypoint starts and stops.
    if (prepare) await retry('the database is prepared', () => this.exec(`${this.set}-0`, ['sh', '-c', prepare]));
    await retry('the writer has connected', () => this.logIn());
    await this.resumeWrites();
    await this.writer.advances();
  }
}
