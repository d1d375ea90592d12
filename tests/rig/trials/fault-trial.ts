// Cuts the power or the network of both ends of a move, in scale-ups and scale-downs of a real database.
// PERDURE_ROUNDS is the number of power cuts, and of partitions, in each direction.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connectFaults } from '../../../src/cluster/faults/remote.ts';
import { type Cluster, kubectl } from '../cluster.ts';
import { eventually, retry, until } from '../waiting.ts';
import { startTrial, type Trial } from './trial.ts';
import { PATIENCE_MS, type TrialSet } from './trial-set.ts';

const ROUNDS = Number(process.env.PERDURE_ROUNDS ?? 2);
const MEMBERS = 'test.perdure.dev/members';

type Direction = 'up' | 'down';

export interface Move {
  readonly from: string;
  readonly to: string;
  /** What is moving. */
  readonly what: string;
}

export interface FaultTrial extends Pick<Trial, 'profile' | 'name' | 'set' | 'manifests' | 'images' | 'adapt'> {
  /** Tells several trials of one profile apart. */
  readonly variant?: string;
  /** The replicas before and after a scale-up. */
  readonly sizes: readonly [number, number];
  /** The members of all StatefulSets after a scale-up. Each gets a node of its own. */
  readonly members: number;
  /** The directions in which Perdure moves data. */
  readonly directions: readonly Direction[];
  /** Stores the data that must survive. */
  prepare(t: TrialSet): Promise<unknown>;
  /** Runs before each change of size, for example to throttle the move. */
  before?(t: TrialSet, direction: Direction): Promise<unknown>;
  /** A move in progress, by the database's own client. */
  moving(t: TrialSet): Promise<Move | undefined>;
  /** Whether the move has yet to end, as `survivor` sees it during a fault of the other end. Only such a fault counts. */
  isUnfinished(t: TrialSet, move: Move, survivor: string): Promise<boolean>;
  /** For a database that moves data by itself: whether it has finished. */
  isAtRest?(t: TrialSet): Promise<boolean>;
  /** Runs after each fault, for example to write more data. */
  after?(t: TrialSet): Promise<unknown>;
  /** Lifts the throttle after the last fault. */
  hurry?(t: TrialSet): Promise<unknown>;
  /** Whether the target has just come to serve the data. All members then lose power at once. */
  hasLanded?(t: TrialSet, move: Move): Promise<boolean>;
  /** Whether `witness` has noticed that `victim` is gone. */
  hasNoticed(t: TrialSet, victim: string, witness: string): Promise<boolean>;
  /** Asserts with the database's own client that all data can be read. */
  expectData(t: TrialSet): Promise<unknown>;
  readonly extra?: Readonly<Record<string, (t: TrialSet) => Promise<unknown>>>;
}

interface Fault {
  readonly kind: 'power-off' | 'partition';
  readonly end: 'from' | 'to';
  /** A short power cut ends before a failover, so the member returns in its old role. */
  readonly isShort: boolean;
}

const faultAt = (index: number): Fault => ({
  kind: index % 2 === 0 ? 'power-off' : 'partition',
  end: index % 4 < 2 ? 'to' : 'from',
  isShort: index % 2 === 0 && index % 8 < 4,
});

/** Keeps the first node for the clients, so that a power cut hits one member and nothing else. */
async function reserveNodes({ kube }: Cluster): Promise<void> {
  const names = (await kube.json(['get', 'nodes'])).items.slice(1).map(({ metadata }) => metadata.name);
  await kube.ok(['label', 'nodes', ...names, `${MEMBERS}=true`]);
  await kube.ok(['taint', 'nodes', ...names, `${MEMBERS}:NoSchedule`]);
}

function placeAlone({ metadata, spec }): void {
  metadata.labels[MEMBERS] = 'true';
  const rule = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { [MEMBERS]: 'true' } } };
  spec.affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [rule] } };
  spec.nodeSelector = { [MEMBERS]: 'true' };
  spec.tolerations = [{ key: MEMBERS }];
}

function hasRestarted(before, now): boolean {
  const [{ restartCount, state }] = now.status.containerStatuses;
  const isNew =
    now.metadata.uid !== before.metadata.uid || restartCount > before.status.containerStatuses[0].restartCount;
  return isNew && state.running !== undefined;
}

const awaitRestart = (t: TrialSet, before): Promise<unknown> =>
  until(`${before.metadata.name} runs again`, async () => hasRestarted(before, await t.pod(before.metadata.name)));

interface Outcome {
  readonly wasDuringMove: boolean;
  readonly endedAt: number;
}

async function inject(t: TrialSet, trial: FaultTrial, move: Move, { kind, end, isShort }: Fault): Promise<Outcome> {
  const faults = connectFaults(t.cluster.dataDir);
  const victim = move[end];
  const survivor = end === 'to' ? move.from : move.to;
  const before = await t.pod(victim);
  const { nodeName } = before.spec;
  const target = kind === 'power-off' ? { nodes: [nodeName] } : { pods: [`${t.kube.namespace}/${victim}`] };
  const fault = await faults.inject({ kind, target });
  expect(fault).toMatchObject({ status: 'injected' });
  const wasDuringMove = await retry(`${survivor} answers`, () => trial.isUnfinished(t, move, survivor));
  const witness = (await t.pods()).find(({ metadata }) => metadata.name !== victim).metadata.name;
  if (!isShort) await until(`${victim} is missed`, () => trial.hasNoticed(t, victim, witness));
  await faults.heal(fault.id);
  const endedAt = Date.now();
  if (kind === 'power-off') await awaitRestart(t, before);
  return { wasDuringMove, endedAt };
}

/** Cuts the power of all members. One that is leaving may be deleted instead of restarted. */
async function blackOut(t: TrialSet, staying: string): Promise<void> {
  const faults = connectFaults(t.cluster.dataDir);
  const pods = await t.pods();
  const fault = await faults.inject({ kind: 'power-off', target: { nodes: pods.map(({ spec }) => spec.nodeName) } });
  expect(fault).toMatchObject({ status: 'injected' });
  await faults.heal(fault.id);
  await awaitRestart(
    t,
    pods.find(({ metadata }) => metadata.name === staying),
  );
}

async function hasSettled(t: TrialSet): Promise<boolean> {
  const { phase, action, scaleUp } = await t.status();
  const isJoined = scaleUp?.members.every(({ state }) => state === 'Joined' || state === 'Away') ?? true;
  return phase === 'Settled' && !action && !scaleUp?.action && isJoined && (await t.changing()).length === 0;
}

export function describeFaults(trial: FaultTrial): void {
  const { sizes, directions } = trial;
  const title = [trial.profile, trial.variant ?? []].flat().join(', ');
  describe.skipIf(!kubectl || trial.images.includes(null))(`moving the data of ${title}`, () => {
    let t: TrialSet;
    const injected = { up: 0, down: 0 };
    /** For each fault, the seconds from its end until the move went on or was over. */
    const healing: number[] = [];
    const isDue = (direction: Direction): boolean => directions.includes(direction) && injected[direction] < 2 * ROUNDS;
    const log = (text: string): void => console.log(`${new Date().toISOString()} ${title}: ${text}`);

    async function resize(direction: Direction): Promise<void> {
      await trial.before?.(t, direction);
      await t.scale(sizes[direction === 'up' ? 1 : 0]);
      let last: Move | undefined;
      let healingSince: number | undefined;
      let awaitsLanding = trial.hasLanded !== undefined && directions.includes(direction);
      // A member that is down or gone fails these queries.
      const next = async () => {
        if (awaitsLanding && last && (await trial.hasLanded(t, last).catch(() => false))) return 'landed';
        const isWatched = isDue(direction) || healingSince !== undefined;
        const move = isWatched ? await trial.moving(t).catch(() => undefined) : undefined;
        return move ?? ((await hasSettled(t)) && (await trial.isAtRest?.(t)) !== false && 'settled');
      };
      for (;;) {
        const event = await until(`the scale-${direction} goes on`, next, PATIENCE_MS);
        if (healingSince !== undefined) {
          healing.push(Math.round((Date.now() - healingSince) / 1000));
          log(`healed after ${healing.at(-1)} s`);
          healingSince = undefined;
          await trial.after?.(t);
        }
        if (event === 'settled') break;
        if (event === 'landed') {
          awaitsLanding = false;
          await blackOut(t, last.to);
          log(`${direction}: power-off of all members, after ${last.to} has received ${last.what}`);
          healingSince = Date.now();
          continue;
        }
        last = event;
        if (!isDue(direction)) {
          await trial.hurry?.(t);
          continue;
        }
        const fault = faultAt(injected[direction]);
        const { wasDuringMove, endedAt } = await inject(t, trial, last, fault);
        const number = wasDuringMove ? ++injected[direction] : '(too late to count)';
        log(`${direction} ${number}: ${fault.kind} of ${last[fault.end]} in ${JSON.stringify(last)}`);
        healingSince = endedAt;
      }
      await t.settled();
      await eventually(() => trial.expectData(t));
      log(`${direction}: all data can be read after ${injected[direction]} faults`);
    }

    beforeAll(async () => {
      const adapt = (object): void => {
        if (object.kind === 'StatefulSet') placeAlone(object.spec.template);
        if (object.kind === 'DataPolicy' && directions.includes('up'))
          object.spec.scaleUp = { join: true, rebalance: true, selfJoinSeconds: 0 };
        trial.adapt?.(object);
      };
      t = await startTrial({ ...trial, adapt, beforeApply: reserveNodes }, ['--nodes', `${trial.members + 1}`]);
    }, PATIENCE_MS);
    afterAll(() => t?.cluster.remove());

    it('loses nothing in power cuts and partitions, and goes on by itself', {
      timeout: (ROUNDS + 1) * PATIENCE_MS,
    }, async ({ onTestFailed }) => {
      onTestFailed(async () => {
        log(JSON.stringify(await t.status(), null, 1));
        log((await t.kube.try(['logs', `--selector=${MEMBERS}`, '--prefix', '--tail=40'])).stdout);
      });
      await until('all members are Ready', async () => (await t.changing()).length === 0, PATIENCE_MS);
      await trial.prepare(t);
      await t.settled();
      for (const { metadata } of await t.pods()) await t.exec(metadata.name, ['sync']);
      while (directions.some(isDue)) {
        await resize('up');
        await resize('down');
      }
      log(`the longest time to heal was ${Math.max(...healing)} s`);
    });
    for (const [name, run] of Object.entries(trial.extra ?? {})) it(name, { timeout: PATIENCE_MS }, () => run(t));
  });
}
