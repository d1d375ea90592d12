import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';

const ANNOTATION = 'api-approved.kubernetes.io';
const PROTECTED_GROUP = /(^|\.)(k8s|kubernetes)\.io$/;
const SEE = 'see https://github.com/kubernetes/enhancements/pull/1111';

function approvalOf({ metadata }: KubeObject): 'missing' | 'bypassed' | 'approved' | 'invalid' {
  const value = metadata.annotations?.[ANNOTATION] ?? '';
  if (value === '') return 'missing';
  if (value.startsWith('unapproved')) return 'bypassed';
  return /^[a-z][a-z\d+.-]*:\/\/[^/?#\s]/i.test(value) ? 'approved' : 'invalid';
}

/** Checks that a CRD in an API group under `k8s.io` or `kubernetes.io` has an approval annotation (KEP-2337). */
export function validateApproval(object: KubeObject, old: KubeObject | null, errors: FieldErrors): void {
  const approval = approvalOf(object);
  if (!PROTECTED_GROUP.test(object.spec?.group ?? '') || (old !== null && approvalOf(old) === approval)) return;
  const field = `metadata.annotations[${ANNOTATION}]`;
  const rule = `protected groups must have approval annotation "${ANNOTATION}"`;
  if (approval === 'missing') errors.required(field, `${rule}, ${SEE}`);
  if (approval !== 'invalid') return;
  const form = 'with either a URL or a reason starting with "unapproved"';
  errors.invalid(field, object.metadata.annotations?.[ANNOTATION], `${rule} ${form}, ${SEE}`);
}
