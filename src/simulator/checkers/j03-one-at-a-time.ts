import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import { controllerRef, described } from './facts.ts';
import { isOver } from './jobs.ts';

class OneAtATime implements Checker {
  readonly #context: CheckerContext;
  /** Keys of all Jobs that ever existed, by CronJob UID. */
  readonly #jobs = new Map<string, Set<string>>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'write' && entry.event.key.startsWith('batch/jobs/')) {
      const uid = controllerRef(entry.event.entry.value)?.uid;
      if (uid !== undefined) this.#jobs.set(uid, (this.#jobs.get(uid) ?? new Set()).add(entry.event.key));
    }
    if (entry.kind !== 'call' || entry.call.part !== 'cronjob' || entry.call.verb !== 'create') return;
    const { history, decisions, evaluated, violated } = this.#context;
    const { call } = entry;
    const owner = controllerRef(call.body as KubeObject);
    if (owner === undefined) return;
    const pass = decisions.passOf(call, owner.name);
    if (pass === null) return;
    const cron = history.at(`batch/cronjobs/${call.target.namespace}/${owner.name}`, pass.seen.cronjobs ?? 0);
    if (cron === null || cron.metadata.uid !== owner.uid || cron.spec.concurrencyPolicy !== 'Forbid') return;
    evaluated();
    for (const key of this.#jobs.get(owner.uid) ?? []) {
      const job = history.at(key, pass.seen.jobs ?? 0);
      if (job !== null && controllerRef(job)?.uid === owner.uid && !isOver(job))
        violated(`${described(cron)} started ${call.name || 'a Job'} concurrently with ${described(job)}`);
    }
  }
}

export const J3: CheckerDefinition = {
  id: 'J3',
  title: 'a CronJob with concurrencyPolicy Forbid starts no overlapping Job',
  create: (context) => new OneAtATime(context),
};
