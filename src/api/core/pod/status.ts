import { dns1123Subdomain } from '../../../base/names.ts';
import type { FieldErrors } from '../../../schema/field-errors.ts';
import type { UpdateStrategy } from '../../../schema/kind.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { invalidEach, validateLabelName } from '../../shared/checks.ts';
import { ipFamily, validateIp } from '../../shared/ip.ts';
import type { Json } from '../../shared/json.ts';
import { validatePodAnnotationChange } from '../../shared/pod-annotations.ts';
import { carryGeneration, keepOld, validateImmutable } from '../../shared/transitions.ts';
import { validateStatusResources } from './status-resources.ts';

const NON_NEGATIVE_INTEGER = 'must be a non-negative integer';
/** Condition types that skip name validation: they are known to be valid, and appear in nearly every status. */
const OWN_CONDITIONS: ReadonlySet<string> = new Set([
  'PodScheduled',
  'Initialized',
  'PodReadyToStartContainers',
  'ContainersReady',
  'Ready',
]);
const NOT_BACK = 'may not be transitioned to non-terminated state';

/**
 * Rejects a status update that takes a container out of the terminated state, unless the container may restart. The
 * `restarts` callback decides that from the container's name and exit code.
 */
function validateTransitions(
  statuses: readonly Json[],
  old: readonly Json[],
  field: string,
  restarts: (name: string, exitCode: number) => boolean,
  errors: FieldErrors,
): void {
  for (let i = 0; i < old.length; i++) {
    const ended = old[i].state?.terminated;
    if (ended === undefined || restarts(old[i].name, ended.exitCode ?? 0)) continue;
    const now = statuses.find((status) => status.name === old[i].name);
    if (now !== undefined && now.state?.terminated === undefined) errors.forbidden(`${field}[${i}].state`, NOT_BACK);
  }
}

function mayRestart(spec: Json, list: string, name: string, exitCode: number): boolean {
  const rulesOf = (each: Json): readonly Json[] => each.restartPolicyRules ?? [];
  const container = spec[list]?.find((each: Json) => each.name === name);
  if (container !== undefined) {
    const policy: string = container.restartPolicy ?? spec.restartPolicy;
    if (policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0)) return true;
    const matches = ({ exitCodes }: Json): boolean =>
      (exitCodes.values ?? []).includes(exitCode) === (exitCodes.operator === 'In');
    if (rulesOf(container).some(matches)) return true;
  }
  const all: readonly Json[] = [...spec.containers, ...(spec.initContainers ?? [])];
  return all.flatMap(rulesOf).some(({ action }) => action === 'RestartAllContainers');
}

function validateContainerStatuses(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const {
    containerStatuses: now,
    initContainerStatuses: initNow,
    ephemeralContainerStatuses: debugNow,
  } = object.status;
  const before = old.status ?? {};
  for (const [list, statuses, field] of [
    ['containers', now, 'containerStatuses'],
    ['initContainers', initNow, 'initContainerStatuses'],
  ]) {
    if (before[field] === undefined) continue;
    const may = (name: string, exitCode: number): boolean => mayRestart(old.spec, list, name, exitCode);
    validateTransitions(statuses ?? [], before[field], `status.${field}`, may, errors);
  }
  if (before.ephemeralContainerStatuses !== undefined) {
    const field = 'status.ephemeralContainerStatuses';
    validateTransitions(debugNow ?? [], before.ephemeralContainerStatuses, field, () => false, errors);
  }
}

/** Converts `{ ip }` to `{ IP }`, which is how upstream's internal type appears in error messages. */
const inCapitals = (entry: Json): Json => ({ IP: entry.ip ?? '' });

function validateAddresses(list: readonly Json[], field: string, errors: FieldErrors): void {
  for (let i = 0; i < list.length; i++) validateIp(list[i].ip ?? '', `${field}[${i}]`, errors);
  if (list.length < 2) return;
  const families = new Set(list.map((entry) => ipFamily(entry.ip ?? '')));
  if (families.size < 2 || list.length > 2) {
    errors.invalid(field, list.map(inCapitals), 'may specify no more than one IP for each IP family');
  }
}

function validate(object: KubeObject, old: KubeObject, errors: FieldErrors): void {
  const status = object.status;
  const before = old.status ?? {};
  validatePodAnnotationChange(object, old, errors);
  const conditions: readonly Json[] = status.conditions ?? [];
  for (let i = 0; i < conditions.length; i++) {
    const { type = '', observedGeneration } = conditions[i];
    if (observedGeneration < 0)
      errors.invalid(`status.conditions[${i}].observedGeneration`, observedGeneration, NON_NEGATIVE_INTEGER);
    if (!OWN_CONDITIONS.has(type)) validateLabelName(type, `status.conditions[${i}].Type`, errors);
  }
  if (status.observedGeneration < 0)
    errors.invalid('status.observedGeneration', status.observedGeneration, NON_NEGATIVE_INTEGER);
  const nominated = status.nominatedNodeName;
  if (nominated && nominated !== before.nominatedNodeName) {
    invalidEach(dns1123Subdomain(nominated), 'status.nominatedNodeName', nominated, errors);
    if (old.spec.nodeName)
      errors.forbidden('status.nominatedNodeName', 'may not be set on pods that are already bound to a node');
  }
  validateImmutable(status.qosClass, before.qosClass, 'status.qosClass', errors);
  validateContainerStatuses(object, old, errors);
  if (status.podIPs !== undefined) validateAddresses(status.podIPs, 'status.podIPs', errors);
  if (status.hostIPs !== undefined) {
    const first: string = status.hostIPs[0].ip ?? '';
    if (first !== (status.hostIP ?? '')) errors.invalid('status.hostIPs[0].ip', first, 'must be equal to `hostIP`');
    validateAddresses(status.hostIPs, 'status.hostIPs', errors);
  }
  validateStatusResources(object, errors);
}

/** Keeps the stored `observedGeneration` if the client omits it (KEP-5067). */
function keepObservedGenerations(status: Json, old: Json): void {
  if (old.observedGeneration !== undefined) status.observedGeneration ??= old.observedGeneration;
  const conditions: readonly Json[] = status.conditions ?? [];
  for (const condition of conditions) {
    if (condition.observedGeneration !== undefined) continue;
    const sameType = ({ type }: Json): boolean => type === condition.type;
    const before = old.conditions?.filter(sameType)[conditions.filter(sameType).indexOf(condition)];
    if (before?.observedGeneration !== undefined) condition.observedGeneration = before.observedGeneration;
  }
}

/**
 * The strategy for pods/status. An update cannot change the spec, the owner references or the deletionTimestamp. If the
 * request omits the QoS class, the stored value is kept. The QoS class is immutable.
 */
export const podStatus: UpdateStrategy = {
  prepare(draft, old) {
    keepOld(draft, old, 'spec');
    carryGeneration(draft, old, false);
    for (const field of ['ownerReferences', 'deletionTimestamp'] as const) {
      if (old.metadata[field] === undefined) delete draft.metadata[field];
      else draft.metadata[field] = old.metadata[field];
    }
    draft.status ??= {};
    keepObservedGenerations(draft.status, old.status ?? {});
    if (!draft.status.qosClass && old.status?.qosClass !== undefined) draft.status.qosClass = old.status.qosClass;
  },
  validate,
};
