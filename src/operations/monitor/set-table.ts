import type { Clock } from '../../base/clock.ts';
import { objectKey, splitKey } from '../../client/meta.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Observed, Pod, StatefulSet } from '../base/observed.ts';
import type { Subject } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { findingsWithChecks } from '../check/findings.ts';
import { setsAbout, unqueried } from '../why/coverage.ts';
import { dataHealthOf } from '../why/data-health.ts';
import { recordSet } from './recorder.ts';
import type { Recording } from './recording.ts';
import { type Diagnosis, diagnosisOf, diagnosisStands, rowOf, withDiagnosis } from './rows.ts';
import { type Sources, setState } from './set-state.ts';
import type { SetRow } from './types.ts';

/** Diagnoses are repeated because findings also depend on time: a waiting pod eventually counts as stuck. */
const UNHEALTHY_AGAIN_MS = 5000;
const HEALTHY_AGAIN_MS = 60_000;

interface Entry {
  row: SetRow;
  /** When the set is to be diagnosed again, in monotonic time. */
  dueMs: number;
}

const isSettled = ({ health, ready, replicas }: SetRow): boolean =>
  ready === replicas && health !== 'blocked' && health !== 'waiting' && health !== 'warned';

/** That the user may not query the members says nothing about them. */
const isForbidden = ({ members }: SetDataFacts): boolean =>
  members.length > 0 && members.every(({ silent = '' }) => /cannot \w+ resource "pods\/(exec|proxy)"/.test(silent));

/**
 * Builds the same input that `perdure why` collects, but from the monitor's caches. Volume usage and member reports are
 * included only if they have already been fetched.
 */
export function observedIn(namespaces: readonly string[], { cache, fill, answers }: Sources): Observed {
  const observed = cache.observed(namespaces);
  const volumeUsage = observed.claims.flatMap(
    ({ metadata }) => fill.of(metadata.namespace ?? '', metadata.name ?? '') ?? [],
  );
  const reports = observed.statefulSets
    .flatMap(({ metadata }) => answers.peek(objectKey(metadata.namespace, metadata.name ?? '')) ?? [])
    .filter((each) => !isForbidden(each));
  const { schedules, cronJobs, journals, profiles } = cache.lists;
  const others = namespaces.flatMap((namespace) =>
    [schedules, cronJobs, journals].flatMap((list) => list.all(namespace)),
  );
  const unseen = { ...observed.unseen, ...(journals.state !== 'live' && { journals: journals.state }) };
  return {
    ...observed,
    volumeUsage,
    reports,
    unseen,
    beside: [...others, ...observed.networkPolicies, ...profiles.all()],
  };
}

/**
 * Describes the databases whose health is unknown, because neither the monitor nor a DataPolicy has queried them. The
 * result belongs in `Observed.unseen`, which lists what a diagnosis could not read.
 */
export const unjudged = (sets: readonly StatefulSet[], world: World): Observed['unseen'] =>
  unqueried(
    sets.filter((set) => dataHealthOf(set, world) === undefined),
    world,
    'open its Members view, or add a DataPolicy',
  );

/**
 * Lists what could not be read for the diagnosis of a subject and its pods. That includes volumes that were not
 * measured and members that were not queried.
 */
export function unseenFor(
  subject: Subject,
  world: World,
  pods: readonly Pod[],
  { cache, fill }: Sources,
): Observed['unseen'] {
  const volumeUsage = fill.problemOf(pods);
  const { schedules, cronJobs } = cache.lists;
  return {
    ...cache.unseen(),
    ...(volumeUsage !== undefined && { volumeUsage }),
    ...([schedules, cronJobs].some(({ state }) => state === 'forbidden') && { backups: 'forbidden' }),
    ...unjudged(setsAbout(subject, world), world),
  };
}

/**
 * Keeps a row of the UI's table for each StatefulSet. When a set's objects change, its row is rebuilt and its state is
 * recorded. Diagnosing a set costs far more, so that is done as time allows, first for sets on screen or in trouble.
 */
export class SetTable {
  /** False until a row has been built for every StatefulSet. */
  hasRows = false;
  readonly #sources: Sources;
  readonly #recording: Recording;
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();
  readonly #changed = new Set<string>();
  readonly #onScreen = new Set<string>();
  readonly #urgent = new Set<string>();
  readonly #routine = new Set<string>();

  constructor(sources: Sources, recording: Recording, clock: Clock) {
    this.#sources = sources;
    this.#recording = recording;
    this.#clock = clock;
  }

  /** Whether every change has reached the rows and the recording. */
  get isCurrent(): boolean {
    return this.#changed.size === 0;
  }

  rows(): SetRow[] {
    return Array.from(this.#entries.values(), ({ row }) => row);
  }

  /** Returns a row that the UI is showing, and gives its diagnosis priority if one is due. */
  shown(key: string): SetRow | undefined {
    const entry = this.#entries.get(key);
    if (entry !== undefined && entry.dueMs <= this.#clock.monotonic()) this.#onScreen.add(key);
    return entry?.row;
  }

  touch(key: string): void {
    this.#changed.add(key);
  }

  touchAll(): void {
    for (const { metadata } of this.#sources.cache.lists.statefulSets.all())
      this.touch(`${metadata.namespace}/${metadata.name}`);
    for (const key of [...this.#entries.keys(), ...this.#recording.sets()]) this.touch(key);
  }

  /** Queues the diagnoses that have become due. To be called once a second. */
  queueDue(): void {
    const now = this.#clock.monotonic();
    for (const [key, { row, dueMs }] of this.#entries)
      if (dueMs <= now) (isSettled(row) ? this.#routine : this.#urgent).add(key);
  }

  /** Works on each queue for about `budgetMs`. The queue of routine diagnoses gets only a fifth of that time. */
  work(budgetMs: number): void {
    const drain = (queue: Set<string>, limitMs: number, handle: (key: string) => void): void => {
      let startMs: number | undefined;
      for (const key of queue) {
        queue.delete(key);
        handle(key);
        // The first diagnosis has to index its namespace, which can use up the whole budget if the namespace is large.
        // So start timing after the first item.
        startMs ??= this.#clock.monotonic();
        if (this.#clock.monotonic() - startMs > limitMs) return;
      }
    };
    drain(this.#changed, budgetMs, (key) => this.#rebuild(key));
    this.hasRows ||= this.isCurrent;
    if (!this.#sources.cache.isComplete || !this.isCurrent) return;
    const worlds = new Map<string, World>();
    drain(this.#onScreen, budgetMs, (key) => this.#diagnose(key, worlds));
    drain(this.#urgent, budgetMs, (key) => this.#diagnose(key, worlds));
    drain(this.#routine, budgetMs / 5, (key) => this.#diagnose(key, worlds));
  }

  #rebuild(key: string): void {
    const { cache } = this.#sources;
    const { namespace, name } = splitKey(key);
    const now = this.#clock.now();
    const set = cache.set(namespace, name);
    const state = set && setState(set, this.#sources, now);
    if (cache.isComplete) recordSet(this.#recording, key, state, cache, now);
    if (state === undefined) {
      this.#entries.delete(key);
      return;
    }
    const row = rowOf(state, this.#sources);
    const before = this.#entries.get(key)?.row;
    const stands = before !== undefined && diagnosisStands(before, row);
    const diagnosis: Diagnosis = stands ? { health: before.health, cause: before.cause } : { health: 'unknown' };
    const entry = { row: withDiagnosis(row, diagnosis), dueMs: 0 };
    this.#entries.set(key, entry);
    const isUrgent = !isSettled(entry.row) || state.facts.outdated.length > 0 || (before !== undefined && !stands);
    (isUrgent ? this.#urgent : this.#routine).add(key);
  }

  /**
   * Builds the snapshot of a namespace for diagnoses.
   *
   * The StatefulSets are copied to avoid a memory leak. check/target.ts uses them as keys of a WeakMap whose values
   * refer to the World. The originals stay in the cluster cache, so they would keep the World alive.
   */
  #worldOf(namespace: string): World {
    const observed = observedIn([namespace], this.#sources);
    return new World(
      { ...observed, statefulSets: observed.statefulSets.map((set) => ({ ...set })) },
      this.#clock.now(),
    );
  }

  #diagnose(key: string, worlds: Map<string, World>): void {
    const { namespace, name } = splitKey(key);
    const set = this.#sources.cache.set(namespace, name);
    // Rebuild the row even if no object has changed, because the failovers and lags that it shows expire with time.
    if (this.#entries.get(key)?.dueMs !== 0) this.#rebuild(key);
    for (const queue of [this.#onScreen, this.#urgent, this.#routine]) queue.delete(key);
    const entry = this.#entries.get(key);
    if (set === undefined || entry === undefined) return;
    const world = worlds.get(namespace) ?? this.#worldOf(namespace);
    worlds.set(namespace, world);
    const subject = { kind: 'StatefulSet', namespace, name } as const;
    const unseen = unseenFor(subject, world, this.#sources.cache.ofSet('pods', set), this.#sources);
    entry.row = withDiagnosis(entry.row, diagnose(subject, world, unseen));
    entry.dueMs = this.#clock.monotonic() + (isSettled(entry.row) ? HEALTHY_AGAIN_MS : UNHEALTHY_AGAIN_MS);
  }
}

/**
 * Diagnoses one StatefulSet. Errors are caught, so that a bug in one diagnostic rule does not keep the other
 * StatefulSets from being shown.
 */
function diagnose(subject: Subject, world: World, unseen: Observed['unseen']): Diagnosis {
  try {
    return diagnosisOf(findingsWithChecks(subject, world), unseen);
  } catch (error) {
    const message = `the diagnosis failed: ${(error as Error).message}`;
    return { health: 'unknown', cause: { reason: 'DiagnosisFailed', message } };
  }
}
