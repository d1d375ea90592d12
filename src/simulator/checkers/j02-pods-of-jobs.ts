import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry, Pass } from './decisions.ts';
import { controllerRef, described, isFinished, isTerminating } from './facts.ts';
import { Fates, indexOfPod, isDecided, jobKey } from './jobs.ts';

/** Checks each pod creation against what the Job controller knew at the start of the pass. */
class PodsOfJobs implements Checker {
  readonly #context: CheckerContext;
  readonly #fates = new Fates();
  /** The pods that each pass has created so far. */
  readonly #created = new WeakMap<Pass, KubeObject[]>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    this.#fates.on(entry);
    if (entry.kind === 'call' && entry.call.part === 'job' && entry.call.verb === 'create') this.#check(entry);
  }

  #check({ call }: CallEntry): void {
    if (call.target.resource !== 'pods') return;
    const { history, decisions, evaluated, violated } = this.#context;
    const pod = call.body as KubeObject;
    const owner = controllerRef(pod);
    if (owner === undefined) return;
    const pass = decisions.passOf(call, owner.name);
    if (pass === null) return;
    const job = history.at(jobKey(call.target.namespace ?? '', owner.name), pass.seen.jobs ?? 0);
    if (job === null || job.metadata.uid !== owner.uid) return;
    evaluated();
    if (isDecided(job)) violated(`a pod was created for ${described(job)}, whose outcome is already decided`);
    if (job.spec.suspend === true) violated(`a pod was created for ${described(job)}, which is suspended`);
    const known = this.#fates
      .of(job)
      .map(({ key }) => history.at(key, pass.seen.pods ?? 0))
      .filter(
        (one) => one !== null && controllerRef(one)?.uid === owner.uid && !isFinished(one) && !isTerminating(one),
      );
    const created = this.#created.get(pass) ?? [];
    this.#created.set(pass, created);
    const active = [...known, ...created];
    if (active.length >= job.spec.parallelism)
      violated(
        `${described(job)} got a new pod with ${active.length} already active, with parallelism ${job.spec.parallelism}`,
      );
    const index = indexOfPod(pod);
    if (index !== undefined && active.some((one) => indexOfPod(one!) === index))
      violated(`${described(job)} gets a second pod for index ${index}`);
    created.push(pod);
  }
}

export const J2: CheckerDefinition = {
  id: 'J2',
  title: 'only an unfinished, unsuspended Job creates pods, within its parallelism and one per index',
  create: (context) => new PodsOfJobs(context),
};
