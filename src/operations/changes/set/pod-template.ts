import { CONTROLLER_REVISIONS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import type { Run } from '../change.ts';
import type { View } from '../gate/view.ts';

export type PodTemplate = StatefulSet['spec']['template'];

/** Returns the template from which a pod was created, or undefined if its ControllerRevision is gone. */
export async function templateOfPod(
  { context, options: { namespace } }: Run,
  { snapshot: { facts } }: View,
  pod: Pod,
): Promise<PodTemplate | undefined> {
  const name = revisionLabel(pod);
  if (name === facts.updateRevision) return facts.set.spec.template;
  const revision = await context.client.get({ ...CONTROLLER_REVISIONS, namespace }, name).catch(nullIfMissing);
  return (revision?.data as KubeObject | undefined)?.spec.template;
}

/** A merge patch that replaces one template's labels with another's. Labels that other clients added are kept. */
export const labelPatch = (before: PodTemplate | undefined, after: PodTemplate): Record<string, string | null> => ({
  ...Object.fromEntries(Object.keys(before?.metadata?.labels ?? {}).map((key) => [key, null])),
  ...after.metadata?.labels,
});
