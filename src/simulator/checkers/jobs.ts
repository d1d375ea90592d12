// Helpers for the Job checkers. They follow upstream's documentation and look only at API objects. `facts.ts` has the
// equivalent helpers for StatefulSets.
import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';
import { controllerRef } from './facts.ts';

export const jobKey = (namespace: string, name: string): string => `batch/jobs/${namespace}/${name}`;

const INDEX = 'batch.kubernetes.io/job-completion-index';
export const indexOfPod = ({ metadata }: KubeObject): string | undefined => metadata.annotations?.[INDEX];

export const holds = ({ status }: KubeObject, type: string): boolean =>
  (status?.conditions ?? []).some(
    (one: { type: string; status: string }) => one.type === type && one.status === 'True',
  );

/** Whether the Job has finished or its outcome is certain. */
export const isDecided = (job: KubeObject): boolean =>
  ['SuccessCriteriaMet', 'FailureTarget', 'Complete', 'Failed'].some((type) => holds(job, type));
export const isOver = (job: KubeObject): boolean => holds(job, 'Complete') || holds(job, 'Failed');

/** The observed outcome of a Job's pod. */
interface Fate {
  readonly uid: string;
  readonly key: string;
  readonly index: string | undefined;
  succeeded: boolean;
  /** The pod failed, or was deleted before it succeeded. */
  failed: boolean;
}

/** Every pod that a Job ever had, by Job UID and pod UID. */
export class Fates {
  readonly #byJob = new Map<string, Map<string, Fate>>();

  on(entry: JournalEntry): void {
    if (entry.kind !== 'write' || !entry.event.key.startsWith('core/pods/')) return;
    const { key, type, entry: stored } = entry.event;
    const pod = stored.value;
    const owner = controllerRef(pod);
    if (owner?.kind !== 'Job') return;
    let fates = this.#byJob.get(owner.uid);
    if (fates === undefined) {
      fates = new Map();
      this.#byJob.set(owner.uid, fates);
    }
    const { uid = '', deletionTimestamp } = pod.metadata;
    let fate = fates.get(uid);
    if (fate === undefined) {
      fate = { uid, key, index: indexOfPod(pod), succeeded: false, failed: false };
      fates.set(uid, fate);
    }
    const phase = pod.status?.phase;
    fate.succeeded ||= phase === 'Succeeded';
    fate.failed ||=
      phase === 'Failed' || (phase !== 'Succeeded' && (deletionTimestamp !== undefined || type === 'delete'));
  }

  of(job: KubeObject): readonly Fate[] {
    return [...(this.#byJob.get(job.metadata.uid ?? '')?.values() ?? [])];
  }
}
