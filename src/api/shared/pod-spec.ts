import { dns1123Subdomain, qualifiedName } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { validateAffinity } from './affinity.ts';
import { invalidEach, limitBytes, oneOf, validateDnsLabel, validateLabels } from './checks.ts';
import { type PodFacts, validateContainers, validateEphemeralContainers, validateInitContainers } from './container.ts';
import { validateDnsConfig, validateHostAliases } from './dns.ts';
import { eachContainer } from './each-container.ts';
import { validateEnvFileVolumes } from './env.ts';
import { internalValue } from './internal-form.ts';
import type { Json } from './json.ts';
import { validateSchedulingGates, validateSpread, validateTolerations } from './placement.ts';
import { validateOs } from './pod-os.ts';
import { validatePodResources } from './pod-resources.ts';
import { validateResources } from './resource-requirements.ts';
import { validatePodSecurityContext } from './security-context.ts';
import { validateSubdomain } from './validation.ts';
import { validateVolumes } from './volumes.ts';
import { validateHostProcess } from './windows-options.ts';

const RESTART_POLICIES: readonly string[] = ['Always', 'OnFailure', 'Never'];
const DNS_POLICIES: readonly string[] = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None'];
const RESOURCE_CLAIM = 'io.k8s.api.core.v1.PodResourceClaim';
const NO_CLAIMS: readonly Json[] = [];

/**
 * Options for validating a pod spec. `isPod` is false for a pod template, which may omit values that are filled in when
 * a pod is created.
 */
interface PodSpecOptions {
  readonly isPod: boolean;
  /** The pod's name, if it has one. */
  readonly name?: string;
}

function validateHostNetwork(spec: Json, isPod: boolean, field: string, errors: FieldErrors): void {
  const containers: readonly Json[] = spec.containers ?? [];
  for (let c = 0; c < containers.length; c++) {
    const ports: readonly Json[] = containers[c].ports ?? [];
    for (let i = 0; i < ports.length; i++) {
      const { hostPort = 0, containerPort = 0 } = ports[i];
      if ((!isPod && hostPort === 0) || hostPort === containerPort) continue;
      const rule = 'must match `containerPort` when `hostNetwork` is true';
      errors.invalid(`${field}.containers[${c}].ports[${i}].hostPort`, hostPort, rule);
    }
  }
}

function validateHostUsers(spec: Json, field: string, errors: FieldErrors): void {
  const rule = 'when `hostUsers` is false';
  if (spec.hostNetwork === true) errors.forbidden(`${field}.hostNetwork`, rule);
  if (spec.hostPID === true) errors.forbidden(`${field}.HostPID`, rule);
  if (spec.hostIPC === true) errors.forbidden(`${field}.HostIPC`, rule);
  eachContainer(spec, field, ({ volumeDevices }, at) => {
    if (volumeDevices !== undefined) errors.forbidden(`${at}.volumeDevices`, rule);
  });
}

function validateHostnameOverride(spec: Json, field: string, errors: FieldErrors): void {
  for (const name of ['setHostnameAsFQDN', 'hostNetwork']) {
    if (spec[name] === true) errors.forbidden(field, `may not be specified when ${name} is true`);
  }
  limitBytes(spec.hostnameOverride, 64, field, errors);
  validateSubdomain(spec.hostnameOverride, field, errors);
}

function validateResourceClaims(claims: readonly Json[], field: string, errors: FieldErrors): void {
  const seen = new Set<string>();
  for (let i = 0; i < claims.length; i++) {
    const { name = '', resourceClaimName, resourceClaimTemplateName } = claims[i];
    const at = `${field}[${i}]`;
    if (name === '') errors.required(`${at}.name`);
    else if (seen.has(name)) errors.duplicate(`${at}.name`, name);
    else validateDnsLabel(name, `${at}.name`, errors);
    seen.add(name);
    if (resourceClaimName !== undefined && resourceClaimTemplateName !== undefined) {
      const rule = 'at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified';
      errors.invalid(at, internalValue(RESOURCE_CLAIM, claims[i]), rule);
    }
    if (resourceClaimName === undefined && resourceClaimTemplateName === undefined) {
      const rule = 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`';
      errors.invalid(at, internalValue(RESOURCE_CLAIM, claims[i]), rule);
    }
    for (const [key, value] of Object.entries({ resourceClaimName, resourceClaimTemplateName })) {
      if (value !== undefined) invalidEach(dns1123Subdomain(value), `${at}.${key}`, value, errors);
    }
  }
}

function validateAllContainers(spec: Json, name: string, field: string, errors: FieldErrors): void {
  const pod: PodFacts = {
    volumes: validateVolumes(spec.volumes, name, `${field}.volumes`, errors),
    claims: spec.resourceClaims ?? NO_CLAIMS,
    restartPolicy: spec.restartPolicy,
    grace: spec.terminationGracePeriodSeconds ?? 0,
    hostUsers: spec.hostUsers !== false,
  };
  if (spec.resourceClaims !== undefined) {
    validateResourceClaims(spec.resourceClaims, `${field}.resourceClaims`, errors);
  }
  validateContainers(spec.containers, pod, `${field}.containers`, errors);
  const regular: readonly Json[] = spec.containers ?? [];
  const init: readonly Json[] | undefined = spec.initContainers;
  if (init !== undefined) validateInitContainers(init, regular, pod, `${field}.initContainers`, errors);
  const ephemeral: readonly Json[] | undefined = spec.ephemeralContainers;
  if (ephemeral !== undefined) {
    const others = [...regular, ...(init ?? [])];
    validateEphemeralContainers(ephemeral, others, pod, `${field}.ephemeralContainers`, errors);
  }
  if (spec.resources !== undefined) validatePodResources(spec, pod.claims, `${field}.resources`, errors);
}

function validateNames(spec: Json, field: string, errors: FieldErrors): void {
  const { serviceAccountName, nodeName, activeDeadlineSeconds: deadline, hostname, subdomain } = spec;
  if (serviceAccountName) {
    invalidEach(dns1123Subdomain(serviceAccountName), `${field}.serviceAccountName`, serviceAccountName, errors);
  }
  if (nodeName) invalidEach(dns1123Subdomain(nodeName), `${field}.nodeName`, nodeName, errors);
  if (deadline !== undefined && (deadline < 1 || deadline > 2147483647)) {
    errors.invalid(`${field}.activeDeadlineSeconds`, deadline, 'must be between 1 and 2147483647, inclusive');
  }
  if (hostname) validateDnsLabel(hostname, `${field}.hostname`, errors);
  if (subdomain) validateDnsLabel(subdomain, `${field}.subdomain`, errors);
}

function validatePriority(spec: Json, field: string, errors: FieldErrors): void {
  const { priorityClassName, runtimeClassName, preemptionPolicy, overhead } = spec;
  if (priorityClassName) {
    invalidEach(dns1123Subdomain(priorityClassName), `${field}.priorityClassName`, priorityClassName, errors);
  }
  if (runtimeClassName !== undefined) {
    invalidEach(dns1123Subdomain(runtimeClassName), `${field}.runtimeClassName`, runtimeClassName, errors);
  }
  if (preemptionPolicy !== undefined) {
    oneOf(preemptionPolicy, ['PreemptLowerPriority', 'Never'], `${field}.preemptionPolicy`, errors);
  }
  if (overhead !== undefined) validateResources({ limits: overhead }, NO_CLAIMS, `${field}.overhead`, errors);
}

/** Validates a whole PodSpec, with errors in upstream's order. Assumes that defaults have been applied. */
export function validatePodSpec(spec: Json, field: string, options: PodSpecOptions, errors: FieldErrors): void {
  validateAllContainers(spec, options.name ?? '', field, errors);
  if (spec.hostNetwork === true) validateHostNetwork(spec, options.isPod, field, errors);
  oneOf(spec.restartPolicy ?? '', RESTART_POLICIES, `${field}.restartPolicy`, errors);
  oneOf(spec.dnsPolicy ?? '', DNS_POLICIES, `${field}.dnsPolicy`, errors);
  if (spec.nodeSelector !== undefined) validateLabels(spec.nodeSelector, `${field}.nodeSelector`, errors);
  validatePodSecurityContext(spec, `${field}.securityContext`, errors);
  if (spec.affinity !== undefined) validateAffinity(spec.affinity, `${field}.affinity`, errors);
  if (spec.dnsConfig !== undefined || spec.dnsPolicy === 'None') {
    validateDnsConfig(spec.dnsConfig, spec.dnsPolicy, `${field}.dnsConfig`, errors);
  }
  const gates: readonly Json[] = spec.readinessGates ?? [];
  for (let i = 0; i < gates.length; i++) {
    const type: string = gates[i].conditionType ?? '';
    invalidEach(qualifiedName(type), `${field}.readinessGates[${i}].conditionType`, type, errors);
  }
  if (spec.schedulingGates !== undefined) {
    validateSchedulingGates(spec.schedulingGates, `${field}.schedulingGates`, errors);
  }
  if (spec.topologySpreadConstraints !== undefined) {
    validateSpread(spec.topologySpreadConstraints, `${field}.topologySpreadConstraints`, errors);
  }
  validateHostProcess(spec, field, errors);
  if (spec.hostUsers === false) validateHostUsers(spec, field, errors);
  if (spec.hostnameOverride !== undefined) validateHostnameOverride(spec, `${field}.hostnameOverride`, errors);
  validateNames(spec, field, errors);
  if (spec.tolerations !== undefined) validateTolerations(spec.tolerations, `${field}.tolerations`, errors);
  if (spec.hostAliases !== undefined) validateHostAliases(spec.hostAliases, `${field}.hostAliases`, errors);
  validatePriority(spec, field, errors);
  if (spec.os !== undefined) validateOs(spec, field, errors);
  validateEnvFileVolumes(spec, field, errors);
}
