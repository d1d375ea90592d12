import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import { described } from './facts.ts';
import { Fates } from './jobs.ts';

/** Counts the indexes in a list such as `0,3-5`. */
const countOf = (text: string): number =>
  text
    .split(',')
    .filter((part) => part !== '')
    .map((part) => part.split('-').map(Number))
    .reduce((sum, [first = 0, last = first]) => sum + last - first + 1, 0);

const ENDS = ['succeeded', 'failed'] as const;

class CountedOnce implements Checker {
  readonly #context: CheckerContext;
  readonly #fates = new Fates();
  /** UIDs of all pods ever listed in uncountedTerminatedPods, by Job UID and outcome. */
  readonly #noted = new Map<string, Set<string>>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    this.#fates.on(entry);
    if (entry.kind !== 'write' || entry.event.type === 'delete' || !entry.event.key.startsWith('batch/jobs/')) return;
    this.#check(entry.event.entry.value);
  }

  #check(job: KubeObject): void {
    const {
      succeeded = 0,
      failed = 0,
      uncountedTerminatedPods: { succeeded: good, failed: bad } = {},
    } = job.status ?? {};
    if (succeeded + failed === 0 && good === undefined && bad === undefined) return;
    this.#context.evaluated();
    const indexed = job.spec.completionMode === 'Indexed';
    if (indexed) this.#judgeIndexes(job);
    for (const end of ENDS) if (!indexed || end === 'failed') this.#judgePods(job, end);
  }

  #judgeIndexes(job: KubeObject): void {
    const { violated } = this.#context;
    const { succeeded = 0, completedIndexes = '' } = job.status;
    const most = new Set(this.#fates.of(job).flatMap((fate) => (fate.succeeded ? [fate.index] : []))).size;
    if (succeeded > most) violated(`${described(job)} counts ${succeeded} successes, there were ${most}`);
    if (countOf(completedIndexes) !== succeeded)
      violated(`${described(job)} counts ${succeeded} successes of indexes ${completedIndexes}`);
  }

  /**
   * Checks the Job's count of succeeded or failed pods. The Job controller counts a pod in three steps: it lists the
   * pod in `uncountedTerminatedPods`, removes the pod's finalizer, and moves the pod from that list to the counter. No
   * pod may be lost or counted twice along the way. Pods that the controller deletes after the Job's outcome is decided
   * count as failed.
   */
  #judgePods(job: KubeObject, end: (typeof ENDS)[number]): void {
    const { violated } = this.#context;
    const key = `${job.metadata.uid} ${end}`;
    const known = this.#noted.get(key) ?? new Set();
    this.#noted.set(key, known);
    const noted: readonly string[] = job.status.uncountedTerminatedPods?.[end] ?? [];
    for (const uid of noted) {
      if (known.has(uid)) continue;
      known.add(uid);
      if (!this.#fates.of(job).some((fate) => fate.uid === uid && fate[end]))
        violated(`${described(job)} wrongly records that pod ${uid} ${end}`);
    }
    const reported = (job.status[end] ?? 0) + noted.length;
    if (reported !== known.size)
      violated(`${described(job)} counts ${reported} pods that ${end}, there were ${known.size}`);
  }
}

export const J1: CheckerDefinition = {
  id: 'J1',
  title: 'a Job counts no pod or index twice',
  create: (context) => new CountedOnce(context),
};
