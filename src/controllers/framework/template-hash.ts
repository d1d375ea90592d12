import { fnv32a, safeDigits } from '../../base/hash.ts';
import { deepEqual } from '../../base/json.ts';
import { goText } from '../../schema/go-text.ts';
import { structOf } from '../../schema/structure.ts';
import type { PodTemplate } from './template-pods.ts';

export const TEMPLATE_HASH_LABEL = 'pod-template-hash';

const COUNT_BYTES = 8;

/** `pod-template-hash` of a template, equal to upstream's (pkg/controller/controller_utils.go, ComputeHash). */
export function templateHash(template: PodTemplate, collisionCount: number | undefined): string {
  let hash = fnv32a(goText(template, structOf('io.k8s.api.core.v1.PodTemplateSpec')));
  if (collisionCount !== undefined) {
    const bytes = Buffer.alloc(COUNT_BYTES);
    bytes.writeUInt32LE(collisionCount);
    hash = fnv32a(bytes, hash);
  }
  return safeDigits(hash);
}

function withoutHash(template: PodTemplate): PodTemplate {
  const labels = template.metadata?.labels;
  if (labels?.[TEMPLATE_HASH_LABEL] === undefined) return template;
  const { [TEMPLATE_HASH_LABEL]: _, ...rest } = labels;
  const { labels: __, ...metadata } = template.metadata!;
  return { ...template, metadata: Object.keys(rest).length === 0 ? metadata : { ...metadata, labels: rest } };
}

/**
 * Compares two pod templates. The `pod-template-hash` label is ignored, because the same template can have a different
 * hash after a cluster upgrade.
 */
export function sameTemplate(a: PodTemplate, b: PodTemplate): boolean {
  return deepEqual(a.spec, b.spec) && deepEqual(withoutHash(a).metadata ?? {}, withoutHash(b).metadata ?? {});
}
