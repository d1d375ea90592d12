import { Unsupported } from '../rig/faults.ts';
import { retry, succeeds, until } from '../rig/waiting.ts';
import { takeBackup } from './backup.ts';
import { change, moveMember, reselect, retag, rotateTwice, shrink } from './changes.ts';
import { isReleased, namesTrouble } from './diagnosis.ts';
import { type Attempt, type Outcome, rollOut, scaleDown, stop } from './disruptions.ts';
import type { Stage } from './stage.ts';
import type { Cast, Cause, Situation, Subject } from './subject.ts';
import type { Tally } from './tally.ts';
import type { Trouble } from './troubles.ts';

export type Row = Trouble | 'healthy';
type Scene = Situation & Cast;

const WRITE_INTERVAL_MS = 200;

/** Between them, the three requests are made for every member of the cast. */
const ACTIONS: Record<string, (attempt: Attempt, scene: Scene) => Promise<Outcome>> = {
  backup: ({ stage }, scene) => takeBackup(stage, scene),
  'physical-backup': ({ stage }, scene) => takeBackup(stage, scene, '--physical'),
  eviction: (attempt, { member, replica, last }) => stop(attempt, 'evict', member === last ? replica : last),
  switchover: (attempt, { leader }) => stop(attempt, 'evict', leader),
  rollout: rollOut,
  'scale-down': async (attempt) =>
    scaleDown(attempt, attempt.insists ? (await attempt.stage.replicas()) - 1 : (attempt.stage.subject.fewest ?? 1)),
  delete: (attempt, { member, replica, last }) => stop(attempt, 'delete', member === last ? last : replica),
  'planned-switchover': (attempt) => change(attempt, 'switchover', `sts/${attempt.stage.set}`),
  recreate: reselect,
  move: (attempt, { member }) => moveMember(attempt, member),
  resize: shrink,
  upgrade: retag,
  rotate: rotateTwice,
  rebuild: (attempt, { member, leader, replica }) =>
    change(attempt, 'rebuild', `pod/${member === leader ? replica : member}`),
};

export const ACTION_NAMES = ['why', ...Object.keys(ACTIONS)];

const applies = (action: string, { actions = ACTION_NAMES, inBackup, hasPhysicalBackup }: Subject) =>
  actions.includes(action) && (action !== 'backup' || inBackup) && (action !== 'physical-backup' || hasPhysicalBackup);

const isWritable = ({ writes }: Scene) => writes === 'accepted' || writes === 'quiet';

/** The errors of a command that could not start, was called wrongly, or has a bug. */
const NO_REFUSAL =
  /not built yet|Cannot find module|add --help for usage|Cannot read properties of|is not (a function|iterable)|Node\.js v\d/;

/** Takes one database through its rows. It is installed again only after a failure or a full disk, or after a scale-down has removed a member. */
export class Run {
  readonly #subject: Subject;
  readonly #newStage: () => Stage;
  readonly #tally: Tally;
  #stage: Stage | undefined;
  #scene: Scene | undefined;

  constructor(subject: Subject, newStage: () => Stage, tally: Tally) {
    this.#subject = subject;
    this.#newStage = newStage;
    this.#tally = tally;
  }

  async discard() {
    await this.#stage?.remove();
    this.#stage = undefined;
    this.#scene = undefined;
  }

  async row(row: Row, wanted: readonly string[]) {
    const selected = wanted.filter((action) => applies(action, this.#subject));
    if (selected.length === 0) return;
    const cause = row === 'healthy' ? async () => ({}) : this.#subject.troubles[row];
    if (typeof cause === 'string') return this.#tally.add(row, 'all', 'n/a', cause);
    const actions = selected.filter((action) => action !== 'why');
    // A scale-down that goes through ends the installation.
    if (row === 'healthy') actions.sort((a, b) => Number(a === 'scale-down') - Number(b === 'scale-down'));
    try {
      await this.#enter(cause);
      if (selected.includes('why')) await this.#diagnose(row);
      for (const action of actions) {
        await this.#enter(cause);
        await this.#attempt(row, action).catch((error) => this.#fail(row, action, error));
      }
      if (this.#scene?.isPermanent) await this.discard();
      if (this.#scene) await this.#repair(row);
      // It can leave damage that shows only at a later restart.
      if (row === 'full-disk') await this.discard();
      if (row !== 'healthy') this.#tally.counts.troubles++;
    } catch (error) {
      if (!(error instanceof Unsupported)) return this.#fail(row, 'set-up', error);
      this.#tally.add(row, 'all', 'not run', error.message);
      await this.discard();
    }
  }

  async #fail(row: Row, step: string, error: Error) {
    const stage = this.#stage;
    const { members, timeline = [], message } = await stage.status().catch(() => ({}));
    const logs = await stage.kube.try([
      'logs',
      '--selector=statefulset.kubernetes.io/pod-name',
      '--all-containers',
      '--ignore-errors',
      '--prefix',
      '--tail=6',
    ]);
    // The cause of a crash is far above the end of its log.
    const crashes = [];
    for (const name of stage.members)
      if (!(await stage.isReady(name).catch(() => true)))
        crashes.push((await stage.kube.try(['logs', name, '--prefix', '--tail=150'])).stdout);
    const details = [
      message,
      JSON.stringify(members),
      ...timeline.slice(-5).map(({ says }) => says),
      ...[logs.stdout, ...crashes].join('').split('\n'),
    ];
    this.#tally.add(row, step, 'failed', [error.message, ...details].join('\n  '));
    await this.discard();
  }

  /** Puts the database into the trouble, unless it still is. */
  async #enter(cause: Cause) {
    if (this.#scene) return;
    if (this.#stage === undefined) {
      this.#stage = this.#newStage();
      await this.#stage.install();
    }
    const stage = this.#stage;
    const cast = await stage.cast();
    const scene: Scene = { ...cast, member: cast.replica, writes: 'accepted', ...(await cause(stage, cast)) };
    if (scene.writes === 'accepted') await stage.writable('in the trouble');
    if (scene.writes === 'refused') await stage.witness.refusesWrites();
    this.#scene = scene;
    // Every trouble leaves a copy of each write, so any later loss is an action's.
    await this.#checkData();
  }

  async #diagnose(row: Row) {
    try {
      if (row === 'healthy') await isReleased(this.#stage);
      else this.#tally.add(row, 'why', 'named', await namesTrouble(this.#stage, row, this.#scene));
    } catch (error) {
      this.#tally.add(row, 'why', 'failed', error.message);
    }
  }

  async #checkData() {
    const [{ witness, readAll, readAnywhere }, scene] = [this.#stage, this.#scene];
    if (isWritable(scene)) await witness.findsAll('returned to a client', readAll);
    else if (!scene.unreadable) await witness.findsAll('on some member', readAnywhere);
    if (scene.keepsSoleCopy) await until('the data that only one member had is found', scene.keepsSoleCopy, 90_000);
  }

  async #attempt(row: Row, action: string) {
    const [stage, scene] = [this.#stage, this.#scene];
    const whileDown = async (member: string) => {
      if (isWritable(scene) && !(stage.subject.fixedLeader && member === scene.leader))
        await stage.writable(`while ${member} is down`);
    };
    if (scene.writes === 'accepted') await stage.writer.call('resume', WRITE_INTERVAL_MS);
    const { stopped, held, acted, unsupported, finish, locksOut } = await ACTIONS[action](
      { stage, insists: row === 'healthy', whileDown },
      scene,
    );
    await stage.writer.call('suspend');
    if (unsupported) return this.#tally.add(row, action, 'n/a', unsupported);
    if (NO_REFUSAL.test(held ?? '')) throw new Error(`the command did not refuse, but broke: ${held}`);
    if (row === 'healthy' && held) throw new Error(`a healthy database is held: ${held}`);

    const hasShrunk = action === 'scale-down' && stopped.length > 0;
    const hasChanged = stopped.length > 0 || acted;
    // A member can do harm when it returns, but the trouble may keep it from starting.
    if (stopped.length > 0 && !hasShrunk && scene.looksLike !== 'down')
      await succeeds(until('it is back', () => stage.isReady(stopped.at(-1)), 45_000));
    if (!locksOut) {
      if (scene.writes === 'accepted' || (scene.writes === 'quiet' && hasChanged))
        await stage.writable(`after stopping [${stopped}]`);
      await this.#checkData();
    }
    if (hasShrunk && scene.unreadable) {
      await stage.faults.heal();
      await succeeds(Promise.resolve(scene.repair?.()));
      await stage.witness.findsAll('on some member', stage.readAnywhere);
    }
    this.#tally.add(
      row,
      action,
      held ? 'held' : 'done',
      [held ?? [], stopped.map((name) => `stopped ${name}`)].flat().join(', '),
    );
    // A restart or a switchover may have ended the trouble, so the next action starts from a healthy database.
    // A repair may need the files that a rebuild has replaced.
    if (hasShrunk || (action === 'rebuild' && hasChanged && row !== 'healthy')) await this.discard();
    else if (hasChanged) await this.#repair(row, action === 'rollout', finish);
  }

  /** A rollout that continues may take a member away under the repair. */
  async #repair(row: Row, isRolling = false, finish?: Outcome['finish']) {
    const [stage, { repair }] = [this.#stage, this.#scene];
    this.#scene = undefined;
    try {
      await stage.faults.heal();
      if (isRolling) await retry('the repair succeeds', () => repair?.());
      else
        await repair?.().catch((error) =>
          /container not found|requires the 'rabbit' app/.test(error.message)
            ? retry('the repair reaches its member', () => repair())
            : Promise.reject(error),
        );
      await finish?.();
      await stage.healthy();
      if (row === 'healthy')
        return await until('the policy is at rest', async () => (await stage.status()).phase === 'Settled');
      // The errors of a trouble are reported for two more minutes, and a crash on a full disk for ten.
      await isReleased(stage, [
        'ErrorsLogged',
        ...(row === 'full-disk' ? ['ContainerRestarted', 'ProcessKilled'] : []),
      ]);
      this.#tally.add(row, 'repair', 'released');
    } catch (error) {
      await this.#fail(row, 'repair', error);
    }
  }
}
