// Returns a StatefulSet to the manifest that it had before a `recreate`.

import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import { RECREATING_ANNOTATION } from '../../base/facts/operations.ts';
import { nameOf } from '../../workload/objects.ts';
import type { Run } from '../change.ts';
import { detailsOf } from '../change-record.ts';
import { merged } from './compare.ts';
import { replaceSet } from './replace.ts';

/** A member has started with other data, and still has it. */
export class OtherData extends OperationError {}

/** A restart has failed, and its member is as it was. The other members may still have to return to `former`. */
export class RestartUndone extends OperationError {
  readonly former: KubeObject | undefined;

  constructor(message: string, former: KubeObject | undefined) {
    super(message);
    this.former = former;
  }
}

export const isOnDelete = ({ spec }: KubeObject): boolean => spec.updateStrategy?.type === 'OnDelete';

/**
 * Returns the manifest with the `OnDelete` strategy, for use while the pods are updated. An annotation tells a later
 * run, and the DataPolicy, that the update is unfinished.
 */
export function withoutRollout(manifest: KubeObject): KubeObject {
  const { metadata, spec } = manifest;
  return {
    ...manifest,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [RECREATING_ANNOTATION]: 'true' } },
    spec: { ...spec, updateStrategy: { type: 'OnDelete' } },
  };
}

/** The manifest to return to. It has the new labels, because the Services may already select only those. */
export function formerManifest(before: KubeObject, { spec: { selector, template } }: KubeObject): KubeObject {
  const { apiVersion, kind, spec } = before;
  const metadata = { ...spec.template.metadata, labels: template.metadata.labels };
  return {
    apiVersion,
    kind,
    metadata: { name: nameOf(before) },
    spec: { ...spec, selector, template: { ...spec.template, metadata } },
  } as KubeObject;
}

/** No pod restarts by itself. */
export const revertSpec = (run: Run): Promise<void> =>
  replaceSet(run, (live) => withoutRollout(merged(live, detailsOf(run.journal.state, 'recreate')!.former!)));
