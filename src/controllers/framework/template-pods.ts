import type { Client } from '../../client/client.ts';
import type { EventRecorder } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import { PODS } from '../../client/resources.ts';
import type { WriteTracker } from '../../client/write-tracker.ts';
import type { KubeObject, ObjectMeta } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { Pod, PodSpec } from './objects.ts';
import { controllerReference, type OwnerKind } from './owners.ts';

export interface PodTemplate {
  readonly metadata?: ObjectMeta;
  readonly spec: PodSpec;
}

const LONGEST_NAME = 253;

/**
 * Returns the generateName for an owner's pods, such as `web-`, to which the API server appends five characters. The
 * hyphen is omitted if it would make the prefix too long.
 */
function prefixFor(name: string): string {
  return name.length + 1 > LONGEST_NAME ? name : `${name}-`;
}

/** Builds a pod from a template, controlled by `owner`. */
export function podOf(owner: KubeObject, kind: OwnerKind, template: PodTemplate): Pod {
  const { labels = {}, annotations = {}, finalizers } = template.metadata ?? {};
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      generateName: prefixFor(owner.metadata.name ?? ''),
      namespace: owner.metadata.namespace ?? '',
      labels,
      annotations,
      ...(finalizers === undefined ? {} : { finalizers }),
      ownerReferences: [controllerReference(owner, kind)],
    },
    spec: template.spec,
  };
}

interface TemplatePodsOptions {
  readonly client: Client;
  readonly recorder: EventRecorder;
  readonly tracker: WriteTracker;
  readonly pods: Informer<Pod>;
}

/** Whether a create was rejected because the namespace is terminating. Controllers do not treat that as a failure. */
export const isLeaving = (error: unknown): boolean =>
  isStatus(error, 'Forbidden') && /because it is being terminated/.test((error as Error).message);

/** Creates and deletes pods from a template, and records upstream's events (pkg/controller/controller_utils.go). */
export class TemplatePods {
  readonly #o: TemplatePodsOptions;

  constructor(options: TemplatePodsOptions) {
    this.#o = options;
  }

  async create(owner: KubeObject, pod: Pod): Promise<Pod> {
    const { client, recorder, tracker, pods } = this.#o;
    try {
      const created = await client.create<Pod>({ ...PODS, namespace: owner.metadata.namespace! }, pod);
      tracker.record(owner.metadata.uid ?? '', pods, created);
      recorder.event(owner, 'Normal', 'SuccessfulCreate', `Created pod: ${created.metadata.name}`);
      return created;
    } catch (error) {
      if (!isLeaving(error))
        recorder.event(owner, 'Warning', 'FailedCreate', `Error creating: ${(error as Error).message}`);
      throw error;
    }
  }

  /** Deletes the pod with a UID precondition. It is not an error if the pod is already gone. */
  async delete(owner: KubeObject, pod: Pod): Promise<void> {
    const { client, recorder, tracker, pods } = this.#o;
    const { namespace, name = '', uid } = pod.metadata;
    try {
      const options = uid === undefined ? {} : { preconditions: { uid } };
      await client.delete({ ...PODS, namespace: namespace! }, name, options);
      recorder.event(owner, 'Normal', 'SuccessfulDelete', `Deleted pod: ${name}`);
    } catch (error) {
      if (!isStatus(error, 'NotFound') && !isStatus(error, 'Conflict')) {
        recorder.event(owner, 'Warning', 'FailedDelete', `Error deleting: ${(error as Error).message}`);
        throw error;
      }
    }
    tracker.recordDelete(owner.metadata.uid ?? '', pods, pod);
  }
}
