import type { Timer } from '../../base/clock.ts';
import { rfc3339 } from '../../base/time.ts';
import { CONFIG_MAPS, EVENTS, STATEFUL_SETS } from '../../client/resources.ts';
import type { Context, Progress } from '../base/context.ts';
import { RUNNING_JOB } from '../base/running-job.ts';
import { isHarm } from '../base/warning.ts';
import { cancelCommand, type JobPlace, type JobRecord, type JobState, recordData } from './record.ts';

const FLUSH_MS = 2000;
const MAX_LOG = 200;

/** Writes a Job's progress to its record, and keeps an Event about it on the workload for `why` and `ui`. */
export class Reporter {
  readonly #context: Context;
  readonly #place: JobPlace;
  readonly #record: JobRecord;
  readonly #title: string;
  #saved: JobState;
  #writing: Promise<unknown> = Promise.resolve();
  #timer: Timer | undefined;
  #announcedAt = 0;
  state: JobState;

  constructor(context: Context, place: JobPlace, record: JobRecord, title: string) {
    this.#context = context;
    this.#place = place;
    this.#record = record;
    this.#title = title;
    this.#saved = record.state;
    this.state = record.state;
    this.#tick();
  }

  #tick(): void {
    const { clock } = this.#context;
    this.#timer = clock.setTimer(FLUSH_MS, () => this.#tick());
    if (this.state !== this.#saved) this.save({}).catch(() => {});
    if (clock.now() - this.#announcedAt < RUNNING_JOB.renewMs) return;
    this.#announcedAt = clock.now();
    const step = this.state.log.findLast((each) => each.kind === 'step')?.description ?? 'starting';
    void this.announce(
      RUNNING_JOB.reason,
      `is running in the cluster (to cancel: ${cancelCommand(this.#place)}): ${step}`,
    );
  }

  #inTurn<T>(write: () => Promise<T>): Promise<T> {
    const written = this.#writing.then(write);
    this.#writing = written.catch(() => {});
    return written;
  }

  /** Never rejects: the workload or its namespace may not exist yet. */
  announce(reason: string, text: string): Promise<unknown> {
    const { client, clock } = this.#context;
    const { namespace, name } = this.state.workload;
    const [events, metadata] = [{ ...EVENTS, namespace }, { name: this.state.grant.name }];
    return this.#inTurn(async () => {
      const set = await client.get({ ...STATEFUL_SETS, namespace }, name).catch(() => null);
      const event = {
        metadata,
        source: { component: 'perdure' },
        involvedObject: { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace, name, uid: set?.metadata.uid },
        type: 'Normal',
        reason,
        message: `${this.#title} ${text}`,
        lastTimestamp: rfc3339(clock.now()),
      };
      await client
        .patch(events, metadata.name, 'merge', event)
        .catch(() => client.create(events, { apiVersion: 'v1', kind: 'Event', ...event }))
        .catch(() => {});
    });
  }

  note(progress: Progress): void {
    const isDetail = progress.kind === 'bytes' || progress.kind === 'waiting';
    if (progress.kind === 'warning' && isHarm(progress.category)) {
      const index = this.state.skipped + this.state.log.length;
      this.state = { ...this.state, harms: [...(this.state.harms ?? []), { index, progress }] };
    }
    const log = isDetail ? this.state.log : [...this.state.log, progress];
    const skipped = this.state.skipped + Math.max(0, log.length - MAX_LOG);
    this.state = { ...this.state, log: log.slice(-MAX_LOG), skipped, detail: isDetail ? progress : undefined };
  }

  /** Rejects if a later pod has taken over. */
  save(change: Partial<JobState>): Promise<unknown> {
    const { namespace, name } = this.#place;
    this.state = { ...this.state, ...change };
    this.#saved = this.state;
    const value = recordData(this.#record.attempt, this.state);
    const patch = [
      { op: 'test', path: '/metadata/uid', value: this.#record.object.metadata.uid },
      { op: 'test', path: '/data/attempt', value: value.attempt },
      { op: 'replace', path: '/data', value },
    ];
    return this.#inTurn(() => this.#context.client.patch({ ...CONFIG_MAPS, namespace }, name, 'json', patch));
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
