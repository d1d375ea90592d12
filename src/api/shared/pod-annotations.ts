import { type FieldErrors, quote } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { eachContainer } from './each-container.ts';
import type { Json } from './json.ts';
import { validateDescendingPath } from './paths.ts';

export const MIRROR = 'kubernetes.io/config.mirror';
const DELETION_COST = 'controller.kubernetes.io/pod-deletion-cost';
const SECCOMP_POD = 'seccomp.security.alpha.kubernetes.io/pod';
const SECCOMP_CONTAINER = 'container.seccomp.security.alpha.kubernetes.io/';
export const APPARMOR = 'container.apparmor.security.beta.kubernetes.io/';
const SECCOMP_PROFILES: readonly string[] = ['runtime/default', 'docker/default', 'unconfined'];
const APPARMOR_PROFILES: readonly string[] = ['', 'runtime/default', 'unconfined'];
const INTEGER = /^(0|-?[1-9][0-9]*)$/;

/** Whether the text is a valid pod-deletion-cost annotation: a 32-bit integer without a plus sign or leading zeros. */
function isDeletionCost(text: string): boolean {
  return INTEGER.test(text) && Number(text) >= -(2 ** 31) && Number(text) < 2 ** 31;
}

function validateSeccomp(profile: string, field: string, errors: FieldErrors): void {
  if (SECCOMP_PROFILES.includes(profile)) return;
  if (profile.startsWith('localhost/')) validateDescendingPath(profile.slice('localhost/'.length), field, errors);
  else errors.invalid(field, profile, 'must be a valid seccomp profile');
}

function hasContainer(spec: Json, name: string): boolean {
  return ['initContainers', 'containers', 'ephemeralContainers'].some((list) =>
    spec[list]?.some((container: Json) => container.name === name),
  );
}

/** Validates the well-known annotations of a pod or pod template. `field` is the path of the annotations. */
export function validatePodAnnotations(
  annotations: Readonly<Record<string, string>> | undefined,
  spec: Json,
  field: string,
  errors: FieldErrors,
): void {
  if (annotations === undefined) return;
  const mirror = annotations[MIRROR];
  if (mirror !== undefined && (spec.nodeName ?? '') === '') {
    errors.invalid(`${field}[${MIRROR}]`, mirror, 'must set spec.nodeName if mirror pod annotation is set');
  }
  const cost = annotations[DELETION_COST];
  if (cost !== undefined && !isDeletionCost(cost)) {
    errors.invalid(`${field}[${DELETION_COST}]`, cost, 'must be a 32bit integer');
  }
  const seccomp = annotations[SECCOMP_POD];
  if (seccomp !== undefined) validateSeccomp(seccomp, `${field}.${SECCOMP_POD}`, errors);
  for (const key in annotations) {
    if (key.startsWith(SECCOMP_CONTAINER)) validateSeccomp(annotations[key]!, `${field}.${key}`, errors);
  }
  for (const key in annotations) {
    if (!key.startsWith(APPARMOR)) continue;
    const container = key.slice(APPARMOR.length);
    const profile = annotations[key]!;
    if (!hasContainer(spec, container)) errors.invalid(`${field}[${key}]`, container, 'container not found');
    if (!APPARMOR_PROFILES.includes(profile) && !profile.startsWith('localhost/')) {
      errors.invalid(`${field}[${key}]`, profile, `invalid AppArmor profile name: ${quote(profile)}`);
    }
  }
}

/** Converts a seccomp or AppArmor annotation to the equivalent profile. */
export function profileOf(annotation: string): Json {
  if (annotation.startsWith('localhost/'))
    return { type: 'Localhost', localhostProfile: annotation.slice('localhost/'.length) };
  if (annotation === 'unconfined') return { type: 'Unconfined' };
  return SECCOMP_PROFILES.includes(annotation) ? { type: 'RuntimeDefault' } : undefined;
}

/**
 * If a seccomp or AppArmor profile is set by both an annotation and a field, checks that the two agree. The `field`
 * parameter is the path of the pod spec.
 */
export function validateProfilesAgree(annotations: Json, spec: Json, field: string, errors: FieldErrors): void {
  if (annotations === undefined) return;
  const check = (what: string, annotation: string | undefined, profile: Json, at: string): void => {
    if (annotation === undefined || !['Localhost', 'Unconfined', 'RuntimeDefault'].includes(profile?.type)) return;
    const annotated = profileOf(annotation);
    if (annotated?.type !== profile.type)
      errors.forbidden(`${at}.type`, `${what} type in annotation and field must match`);
    else if (profile.type === 'Localhost' && annotated.localhostProfile !== profile.localhostProfile) {
      errors.forbidden(`${at}.localhostProfile`, `${what} profile in annotation and field must match`);
    }
  };
  const ofPod = spec.securityContext;
  check('seccomp', annotations[SECCOMP_POD], ofPod?.seccompProfile, `${field}.securityContext.seccompProfile`);
  eachContainer(spec, field, ({ name, securityContext: own }, container) => {
    const at = `${container}.securityContext`;
    check('seccomp', annotations[SECCOMP_CONTAINER + name], own?.seccompProfile, `${at}.seccompProfile`);
    if (spec.os?.name === 'windows') return;
    check(
      'apparmor',
      annotations[APPARMOR + name],
      own?.appArmorProfile ?? ofPod?.appArmorProfile,
      `${at}.appArmorProfile`,
    );
  });
}

/** Validates changed pod annotations. The AppArmor and mirror pod annotations cannot be added, changed or removed. */
export function validatePodAnnotationChange(pod: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const [now, before] = [pod.metadata.annotations, old.metadata.annotations];
  if (now === before) return;
  for (const key in { ...before, ...now }) {
    if (now?.[key] === before?.[key] || (key !== MIRROR && !key.startsWith(APPARMOR))) continue;
    const change = before?.[key] === undefined ? 'add' : 'remove or update';
    const what = key === MIRROR ? 'mirror pod annotation' : 'AppArmor annotations';
    errors.forbidden(`metadata.annotations[${key}]`, `may not ${change} ${what}`);
  }
  validatePodAnnotations(now, pod.spec, 'metadata.annotations', errors);
}
