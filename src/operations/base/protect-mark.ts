import type { KubeObject } from '../../schema/object.ts';

const LABEL = 'app.kubernetes.io/created-by';
const CREATOR = 'perdure-protect';

/**
 * Labels an object as created by `protect`. A later run recognizes the label even if a GitOps tool applied the object.
 */
export const marked = (object: KubeObject): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, labels: { ...object.metadata.labels, [LABEL]: CREATOR } },
});

export const isMarked = ({ metadata }: KubeObject): boolean => metadata.labels?.[LABEL] === CREATOR;
