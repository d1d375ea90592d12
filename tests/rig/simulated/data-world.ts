import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ApiServer } from '../../../src/apiserver/server.ts';
import { InformerFactory } from '../../../src/client/informer-factory.ts';
import { LocalClient } from '../../../src/client/local.ts';
import { PODS, STATEFUL_SETS } from '../../../src/client/resources.ts';
import { judgeWith } from '../../../src/cluster/data-guard.ts';
import { volumeKeeper } from '../../../src/operations/custody/departing-volumes.ts';
import { type MemberTransport, PROFILES } from '../../../src/operations/members/index.ts';
import { DATA_POLICIES, DataPolicies, type DataPolicy, Guard } from '../../../src/operations/policy/index.ts';
import type { KubeObject } from '../../../src/schema/object.ts';
import type { Outside } from '../../../src/simulator/world/outside.ts';
import { World } from '../../../src/simulator/world/world.ts';
import { apply, manifestsOf } from '../../../src/testing/apply.ts';
import { statefulSet } from './scenario.ts';

const IN_DEFAULT = { namespace: 'default' };
const SETS = { ...STATEFUL_SETS, ...IN_DEFAULT };
const MEMBERS = { ...PODS, ...IN_DEFAULT };
const POLICIES = { ...DATA_POLICIES, ...IN_DEFAULT };
const DEFINITIONS = join(import.meta.dirname, '../../../charts/perdure-operator/definitions');
const DEFINITION = join(DEFINITIONS, 'data-policy.yaml');
const PROFILE_DEFINITION = join(DEFINITIONS, 'data-profile.yaml');
const MINUTE = 60_000;

interface Options {
  readonly replicas?: number;
  readonly policy?: object;
  readonly spec?: object;
  readonly seed?: number;
  /** Whether the API server refuses what the data speak against; default no, as on other clusters. */
  readonly guard?: boolean;
  readonly prometheus?: Record<string, string>;
}

/** What a member of the database in these tests keeps on its volume: it outlives its pods. */
export interface Data {
  lag: number;
  format: number;
  silent?: boolean;
  counts?: number;
}

/**
 * A StatefulSet in virtual time whose members answer as those of ledger-store do, under a steady write load, and the controller
 * of DataPolicies beside it.
 */
export class DataWorld {
  readonly world: World;
  readonly data = new Map<string, Data>();
  leader = 'db-0';
  /** Formats by image: what a member writes once all run that image. */
  readonly formats = new Map([
    ['ledger-store:1', 1],
    ['ledger-store:2', 2],
  ]);
  /** `RECREATED` members in their order, and the most that were away at once. */
  readonly order: string[] = [];
  mostAway = 0;
  /** Members that were Ready and are not now, or are ending. */
  readonly away = new Set<string>();
  asked = 0;
  readonly errors: string[] = [];
  /** The reasons of the controller's events. */
  readonly events: string[] = [];
  #controller: DataPolicies | null = null;
  #prometheus: Options['prometheus'];

  private constructor(world: World) {
    this.world = world;
  }

  static async start(options: Options = {}) {
    const nodes = [{ name: 'n1' }, { name: 'n2' }];
    let server: ApiServer | null = null;
    const outside: Outside = {
      serverOptions: () => ({}),
      up: (started) => {
        server = started;
      },
      down: () => {},
      controllers: { rootCa: 'simulated' },
    };
    const world = await World.start({
      seed: options.seed ?? 1,
      nodes,
      controllerManagers: 1,
      everyKind: true,
      outside,
    });
    const self = new DataWorld(world);
    self.#prometheus = options.prometheus;
    await self.until('a usable world', async () => {
      const account = { group: '', version: 'v1', resource: 'serviceaccounts', ...IN_DEFAULT };
      return (await world.client.list(account)).items.length > 0;
    });
    const { replicas = 3, policy = {}, spec = {} } = options;
    await self.apply(readFileSync(DEFINITION, 'utf8'));
    await self.until('the kind is served', () =>
      world.client.list(POLICIES).then(
        () => true,
        () => false,
      ),
    );
    self.startController();
    if (options.guard === true) self.#guard(server!);
    await self.apply(statefulSet({ replicas, image: 'ledger-store:1', storage: null, spec }));
    await self.apply({
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'DataPolicy',
      metadata: { name: 'db' },
      spec: policy,
    });
    await self.until('all are ready', async () => (await self.set()).status?.readyReplicas === replicas);
    await self.until('it rests', async () => (await self.policy()).status?.phase === 'Settled');
    self.#watch();
    return self;
  }

  async apply(manifests: string | object | readonly object[]): Promise<void> {
    const read = await manifestsOf(manifests);
    await this.settle(apply(this.world.client, this.world.clock, read));
  }

  /** Lets time pass until it is done; inside of another such call it passes anyway. */
  async settle<T>(work: Promise<T> | (() => Promise<T>)): Promise<T> {
    const run = (): Promise<T> => (typeof work === 'function' ? work() : work);
    if (this.#passing) return run();
    this.#passing = true;
    return this.world.clock.settle(run()).finally(() => {
      this.#passing = false;
    });
  }
  #passing = false;

  pass(ms: number): Promise<void> {
    return this.world.clock.run(this.world.clock.now() + ms);
  }

  /** Lets time pass until it holds. Throws with the state of the policy when it does not within ten minutes. */
  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const end = this.world.clock.now() + 10 * MINUTE;
    let pause = 500;
    while (!(await this.settle(holds))) {
      if (this.world.clock.now() > end) {
        const { status } = await this.settle(this.policy());
        throw new Error(`never: ${what}. ${JSON.stringify(status, null, 1)} ${this.errors.join('\n')}`);
      }
      await this.pass(pause);
      pause = Math.min(10_000, pause * 1.05);
    }
  }

  set = (): Promise<KubeObject> => this.world.client.get(SETS, 'db');
  policy = (): Promise<DataPolicy> => this.world.client.get<DataPolicy>(POLICIES, 'db');
  status = async (): Promise<NonNullable<DataPolicy['status']>> => (await this.settle(this.policy())).status ?? {};
  pod = (name: string): Promise<KubeObject> => this.settle(this.world.client.get(MEMBERS, name));

  async images(): Promise<readonly string[]> {
    const { items } = await this.settle(this.world.client.list(MEMBERS));
    return items
      .filter(({ metadata }) => metadata.name?.startsWith('db-'))
      .map(({ spec }) => spec.containers[0].image.replace('ledger-store:', ''));
  }

  /** A profile of its own that can do more, and asks as that of ledger-store does. */
  async #addProfile(facts: object, more: object): Promise<void> {
    const { observe, images, unit } = PROFILES.find(({ name }) => name === 'ledger-store')!;
    const [ask] = observe;
    await this.apply(readFileSync(PROFILE_DEFINITION, 'utf8'));
    await this.apply({
      ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataProfile', metadata: { name: 'db' } },
      spec: { observe: [{ ...ask, facts: { ...ask!.facts, ...facts } }], images, unit, ...more },
    });
  }

  /** Only a leader that tells its term can be asked to hand over. */
  term: number | undefined;
  addHandOver(): void {
    this.term = 1;
  }

  /** From now on each member counts the others for itself, as a Sentinel does. */
  addCounting(count: number): Promise<void> {
    for (let ordinal = 0; ordinal < count; ordinal++) this.dataOf(`db-${ordinal}`).counts = count;
    const forget = { http: { port: 8080, path: 'forget', post: { who: '{leaving}' } } };
    return this.#addProfile({ voters: { json: '.voters' } }, { forget });
  }
  forget = async (_member: string, _who: string): Promise<unknown> => ({});

  /** From now on a majority of these decides. */
  addVoters(count: number): Promise<void> {
    for (let ordinal = 0; ordinal < count; ordinal++) this.voters.add(`id-of-db-${ordinal}`);
    const leave = { http: { port: 8080, path: 'strike-off', post: { id: '{id}' } } };
    return this.#addProfile({ voters: { json: '.voters' }, id: { json: '.id' } }, { votes: true, leave });
  }
  readonly voters = new Set<string>();
  /** What the voters do when one of them is to leave. */
  strikeOff = async ({ id }: { readonly id: string }): Promise<unknown> => this.voters.delete(id);

  /** What `kubectl set image` does. */
  setImage(version: string | number, annotations: object = {}): Promise<unknown> {
    const containers = [{ name: 'db', image: `ledger-store:${version}` }];
    const template = { metadata: { annotations }, spec: { containers } };
    return this.settle(this.world.client.patch(SETS, 'db', 'strategic', { spec: { template } }));
  }

  annotate(value: string): Promise<unknown> {
    const metadata = { annotations: { 'perdure.dev/let-go': value } };
    return this.settle(this.world.client.patch(POLICIES, 'db', 'merge', { metadata }));
  }

  configure(spec: object): Promise<unknown> {
    return this.settle(this.world.client.patch(POLICIES, 'db', 'merge', { spec }));
  }

  /** Lets a rollout or scale-down continue after its policy was deleted. */
  letSetGo(): Promise<unknown> {
    const metadata = { annotations: { 'perdure.dev/let-go': 'db' } };
    return this.settle(this.world.client.patch(SETS, 'db', 'merge', { metadata }));
  }

  deleteSet = (options = {}): Promise<unknown> => this.settle(this.world.client.delete(SETS, 'db', options));
  deletePolicy = (): Promise<unknown> => this.settle(this.world.client.delete(POLICIES, 'db'));
  deletePod = (name: string, options = {}): Promise<unknown> =>
    this.settle(this.world.client.delete(MEMBERS, name, options));

  /** As its node does when it has lost it. */
  fail = async (name: string): Promise<unknown> => {
    const { status } = await this.pod(name);
    const conditions = [{ type: 'Ready', status: 'False' }];
    const failed = { status: { ...status, phase: 'Failed', conditions } };
    return this.settle(this.world.client.patch(MEMBERS, name, 'merge', failed, 'status'));
  };

  phase = (phase: string): Promise<void> =>
    this.until(`it is ${phase}`, async () => (await this.policy()).status?.phase === phase);

  /** All members run this version, and the policy has nothing left to do. */
  settled = (version: string | number, replicas = 3): Promise<void> =>
    this.until(`all run ${version}`, async () => {
      const images = await this.images();
      const done = images.length === replicas && images.every((image) => image === `${version}`);
      const { status } = await this.set();
      return done && status?.readyReplicas === replicas && (await this.policy()).status?.phase === 'Settled';
    });

  #guard(server: ApiServer): void {
    const { clock } = this.world;
    const client = new LocalClient(server.resources, {
      name: 'system:perdure-data-policy',
      groups: ['system:masters'],
    });
    const informers = new InformerFactory(client, clock);
    const guard = new Guard({ client, informers, clock, transport: this.transport });
    for (const resource of [DATA_POLICIES, STATEFUL_SETS]) void informers.informer(resource).start();
    server.judgeBy(judgeWith(guard));
  }

  evict(name: string): Promise<unknown> {
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
    return this.settle(this.world.client.createSub(MEMBERS, name, 'eviction', eviction));
  }

  scale(replicas: number): Promise<unknown> {
    return this.settle(this.world.client.patch(SETS, 'db', 'merge', { spec: { replicas } }, 'scale'));
  }

  change = (spec: object): Promise<unknown> => this.settle(this.world.client.patch(SETS, 'db', 'merge', { spec }));

  /** Whether the next controller may rename claims. */
  keepsVolumes = true;

  startController(): void {
    const { client, clock } = this.world;
    const informers = new InformerFactory(client, clock);
    const onError = (key: string, error: unknown): void => void this.errors.push(`${key}: ${error}`);
    this.#controller = new DataPolicies({
      client,
      informers,
      clock,
      transport: this.transport,
      events: { recorder: () => ({ event: (_object, _type, reason) => this.events.push(reason) }) },
      prometheus: this.#prometheus,
      volumeKeeper: this.keepsVolumes ? volumeKeeper({ client, clock }) : undefined,
      onError,
    });
    void this.#controller.start();
  }

  stopController(): void {
    this.#controller?.stop();
  }

  stop(): void {
    this.stopController();
    this.world.stop();
  }

  dataOf(name: string): Data {
    const known = this.data.get(name) ?? { lag: 0, format: 1 };
    this.data.set(name, known);
    return known;
  }

  /** What the database does when it is asked to hand over. */
  handOver = async ({ to }: { readonly to: string }): Promise<unknown> => {
    this.moves.push(`${this.leader} to ${to}`);
    this.leader = to;
    return {};
  };
  readonly moves: string[] = [];

  /** What happens before the next answers of members, each once. */
  readonly whileAsked = [];

  readonly transport: MemberTransport = {
    http: async (pod, port, path, post) => {
      this.asked++;
      const name = pod.metadata.name ?? '';
      if (path === 'hand-over') return this.handOver(post as { readonly to: string });
      if (path === 'strike-off') return this.strikeOff(post as { readonly id: string });
      if (path === 'forget') return this.forget(name, (post as { readonly who: string }).who);
      await this.whileAsked.shift()?.(this.world.client);
      const { lag, silent, format, counts } = this.dataOf(name);
      const image = pod.spec.containers[0]!.image ?? '';
      if (silent === true) throw new Error('no answer within 5 s');
      if (`${port}/${path}` !== '8080/status') throw new Error(`not asked for ${path}`);
      const written = Math.floor((this.world.clock.now() % 1e9) / 10);
      const role = name === this.leader ? 'leader' : 'follower';
      return {
        role,
        term: this.term,
        voters: counts ?? this.voters.size,
        id: `id-of-${name}`,
        lastIndex: written - (role === 'leader' ? 0 : lag),
        version: image.split(':')[1],
        format,
      };
    },
    exec: () => Promise.reject(new Error('runs no commands')),
  };

  /** By the history of the API: pods that go and come. */
  #watch(): void {
    const { away } = this;
    this.world.journal.on((entry) => {
      if (entry.kind !== 'write' || !entry.event.key.startsWith('core/pods/default/db-')) return;
      const name = entry.event.key.split('/').at(-1)!;
      const pod = this.world.history.now(entry.event.key) as KubeObject | null;
      const ready = pod?.status?.conditions?.some(
        (each: { type: string; status: string }) => each.type === 'Ready' && each.status === 'True',
      );
      if (pod === null) this.order.push(name);
      if (pod !== null && ready && pod.metadata.deletionTimestamp === undefined) away.delete(name);
      else away.add(name);
      this.mostAway = Math.max(this.mostAway, away.size);
    });
  }
}
