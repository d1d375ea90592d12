// The actions that stop members. Each member that stops is kept down, as by a node drain, until the witness has tried to write.
import { setTimeout as pause } from 'node:timers/promises';
import { PODS } from '../../src/client/resources.ts';
import { DEADLINE_MS, retry, until } from '../rig/waiting.ts';
import type { Stage } from './stage.ts';

const FINALIZER = 'perdure.test/witness';
/** Refusals that ask for a retry. */
export const UNDER_WAY = ['SwitchoverPending', 'PreparingToStop'];

export interface Attempt {
  readonly stage: Stage;
  /** The database is healthy, so a hold must pass. */
  readonly insists: boolean;
  readonly whileDown: (member: string) => Promise<unknown>;
}

export interface Outcome {
  /** The members that were stopped. */
  readonly stopped: readonly string[];
  /** The reason for which the action did not finish. */
  readonly held?: string;
  /** Why the action does not exist for this database. */
  readonly unsupported?: string;
  /** The policy requested a switchover or ran an action in the database. */
  readonly acted?: boolean;
  /** Completes a command that the trouble stopped part-way. It runs after the repair. */
  readonly finish?: () => Promise<unknown>;
  /** The witness may be unable to log in until `finish` has run, so the data is checked only after the repair. */
  readonly locksOut?: boolean;
}

/** How long an action may make no progress before it counts as held. */
const patienceOf = ({ stage, insists }: Attempt) => (insists ? DEADLINE_MS / 2 : 60_000) * (stage.subject.slow ? 3 : 1);

/** Runs `act`, which calls `attend` regularly. A finalizer keeps the StatefulSet from replacing a pod before that has seen it. */
async function watching(
  { stage, whileDown }: Attempt,
  act: (attend: () => Promise<number>) => Promise<string | undefined>,
): Promise<Outcome> {
  const mark = (name: string, finalizers: string[] | null) =>
    stage.api.patch(stage.in(PODS), name, 'merge', { metadata: { finalizers } });
  const marked = async () =>
    (await stage.pods()).map(({ metadata }) => metadata).filter(({ finalizers }) => finalizers?.includes(FINALIZER));
  const lastAction = async () =>
    (await stage.status()).timeline?.findLast(({ reason }) =>
      ['SwitchoverRequested', 'ActionStarted', 'RemovingVoter'].includes(reason),
    )?.time ?? '';
  const stopped: string[] = [];
  async function attend() {
    for (const { name, deletionTimestamp } of await marked()) {
      if (!deletionTimestamp) continue;
      await until(`${name} has stopped`, async () => (await stage.pod(name)).metadata.deletionGracePeriodSeconds === 0);
      stopped.push(name);
      stage.faults.paused.delete(name);
      await whileDown(name);
      await mark(name, null);
    }
    return stopped.length;
  }
  const before = await lastAction();
  try {
    for (const name of stage.members) await mark(name, [FINALIZER]);
    const held = await act(attend);
    await attend();
    return { stopped, held, acted: (await lastAction()) > before };
  } finally {
    for (const { name } of await marked()) await mark(name, null);
  }
}

/** Evicts or deletes a pod, and retries as long as the refusal asks for it. */
export const stop = (attempt: Attempt, verb: 'evict' | 'delete', member: string) =>
  watching(attempt, async () => {
    const deadline = performance.now() + patienceOf(attempt);
    for (;;) {
      const isLast = performance.now() > deadline;
      const [source, ...codes] = await attempt.stage[verb](member);
      if (source === undefined) return undefined;
      const isFinal = !attempt.insists && ![...UNDER_WAY, 'ChangingTooFast'].includes(codes[0]);
      if (source === 'DataPolicy' && (isFinal || isLast)) return codes.join('/');
      if (isLast) throw new Error(`cannot ${verb} ${member}: ${source}`);
      await pause(attempt.stage.subject.slow ? 5000 : 1500);
    }
  });

/** While a loss is recorded, a rollout that has started stays Held, even if it is undone. */
const LOSSES = ['LeaderIdentityChanged', 'LeaderRewound', 'LeaderLostData'];
const holdsChange = ({ phase, reason }) => phase === 'Held' && !LOSSES.includes(reason);

/** Follows the policy until the change is complete or held. */
async function follow(attempt: Attempt, attend: () => Promise<number>, members: number): Promise<string | undefined> {
  let [progress, since] = ['', 0];
  for (;;) {
    const stopped = await attend();
    const { phase, reason, params, action } = await attempt.stage.status();
    if (stopped >= members && phase === 'Settled') return undefined;
    const isDue = ['UpToDate', 'QueryingMembers', 'UpdatingMember', 'RemovingMember'].includes(reason);
    const now = [stopped, isDue, action?.name, action?.remaining].join();
    if (now !== progress) [progress, since] = [now, performance.now()];
    const isStuck = performance.now() - since > (isDue ? DEADLINE_MS : patienceOf(attempt));
    if (isStuck && isDue) throw new Error(`the policy stays at ${reason}, and no member stops`);
    if (isStuck || (holdsChange({ phase, reason }) && !attempt.insists))
      return [reason, params?.cause?.reason ?? []].flat().join('/');
    await pause(700);
  }
}

/** The next action must not be taken for held because of this one's status. */
const holdEnds = (stage: Stage) =>
  until('the hold ends with the change undone', async () => !holdsChange(await stage.status()));

/** Changes the pod template. A rollout that is held before its first member is undone; any other continues after the repair. */
export const rollOut = (attempt: Attempt) =>
  watching(attempt, async (attend) => {
    const { stage } = attempt;
    const sets = (await stage.sets()).filter(({ metadata }) => metadata.name in stage.subject.sets);
    const annotate = (set, rollout: string | null) =>
      stage.change({ template: { metadata: { annotations: rollout && { rollout } } } }, set.metadata.name);
    // A generation would repeat after `recreate`.
    for (const set of sets) await annotate(set, set.metadata.resourceVersion);
    const held = await follow(attempt, attend, stage.members.length);
    if ((await attend()) > 0) return held;
    for (const set of sets.toReversed()) await annotate(set, set.spec.template.metadata.annotations?.rollout ?? null);
    await holdEnds(stage);
    return held;
  });

/** Scales down, and takes back the part that is held. */
export const scaleDown = (attempt: Attempt, replicas: number) =>
  watching(attempt, async (attend) => {
    const { stage } = attempt;
    const before = await stage.replicas();
    const refusal = await stage.scale(replicas).then(
      () => undefined,
      (error) => error.status?.details?.causes?.[1]?.reason ?? Promise.reject(error),
    );
    if (refusal !== undefined) return refusal;
    const held = await follow(attempt, attend, before - replicas);
    const removed = await attend();
    // Admission queries the members for a scale-up, which can outlast the request.
    await retry('the scale-down is taken back', () => stage.scale(before - removed));
    if (removed === 0) await holdEnds(stage);
    return held;
  });
