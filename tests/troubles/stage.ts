import { randomBytes } from 'node:crypto';
import { NAMESPACES, PODS } from '../../src/client/resources.ts';
import type { Cluster } from '../rig/cluster.ts';
import { Database } from '../rig/database.ts';
import { Faults } from '../rig/faults.ts';
import { install } from '../rig/install.ts';
import { DEADLINE_MS, until } from '../rig/waiting.ts';
import { Witness } from '../rig/witness.ts';
import { manifestsOf } from './manifests.ts';
import type { Cast, Subject } from './subject.ts';

/** One installation of a database, in a namespace of its own, with its writer and witness. */
export class Stage extends Database {
  readonly subject: Subject;
  readonly members: readonly string[];
  readonly faults = new Faults(this);
  readonly witness = new Witness(this.writer);

  constructor(
    cluster: Cluster,
    api,
    subject: Subject,
    namespace = `${subject.name}-${randomBytes(2).toString('hex')}`,
  ) {
    const sets = Object.keys(subject.sets);
    super(cluster, api, {
      namespace,
      policy: sets[0],
      set: sets.at(-1),
    });
    this.subject = subject;
    this.members = sets.flatMap((set) =>
      Array.from({ length: subject.sets[set] }, (_, ordinal) => `${set}-${ordinal}`),
    );
  }

  #ready = () =>
    until(
      'all pods are Ready and up to date',
      async () => (await this.changing()).length === 0,
      this.subject.slow ? 2 * DEADLINE_MS : DEADLINE_MS,
    );

  async install() {
    const objects = manifestsOf(this.subject);
    await install(this.kube, objects.slice(0, -1));
    await this.#ready();
    await this.writer.startIdle(this.subject.client);
    await this.subject.prepare?.(this);
    await this.healthy();
    await this.kube.apply(objects.at(-1));
    await until('the policy has queried the members', async () => (await this.status()).members !== undefined);
  }

  async remove() {
    await this.faults.heal();
    await this.kube.try(['delete', 'datapolicy,sts', '--all', '--cascade=orphan']);
    for (const { metadata } of await this.pods())
      await this.api.delete(this.in(PODS), metadata.name, { gracePeriodSeconds: 1 }).catch(() => {});
    await this.api.delete(NAMESPACES, this.kube.namespace);
  }

  readAll = () => this.subject.readAll?.(this) ?? this.writer.call('readAll');

  /** The numbers that any member returns. */
  readAnywhere = async () => {
    const { read } = this.subject;
    if (read === undefined) return this.readAll();
    const running = this.members.filter((pod) => !this.faults.paused.has(pod));
    return (await Promise.all(running.map((pod) => read(this, pod).catch(() => [])))).flat();
  };

  async writable(when: string) {
    await this.witness.acceptsWrites(when);
    if (this.subject.serves) await until(`it serves ${when}`, () => this.subject.serves(this), 60_000);
  }

  /** Waits until the database's own client finds it writable, complete and fully replicated. */
  async healthy() {
    const { replicates, read } = this.subject;
    await this.#ready();
    await this.witness.acceptsWrites('by the healthy database', DEADLINE_MS);
    if (replicates) await until('all members replicate', () => replicates(this));
    else for (const pod of this.members) await this.witness.findsAll(`on ${pod}`, () => read(this, pod));
    await this.witness.findsAll('returned to a client', this.readAll);
  }

  cast = (): Promise<Cast> =>
    until('one member leads', async () => {
      const leader = await this.subject.leader(this);
      const followers = (this.subject.group ?? this.members).filter((pod) => pod !== leader);
      return leader !== undefined && { leader, replica: followers[0], last: followers.at(-1) };
    });
}
