import { portName } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { holdsSentEmpty, wasSent } from '../../schema/sent-empty.ts';
import { eachItem, invalidEach, notOneOf, validateDnsLabel, validatePort } from './checks.ts';
import { validateEnv, validateEnvFrom } from './env.ts';
import type { Json } from './json.ts';
import { validateLifecycle, validateProbes } from './probes.ts';
import { validateResizePolicy, validateResources } from './resource-requirements.ts';
import { validateSecurityContext } from './security-context.ts';
import { type VolumesByName, validateVolumeDevices, validateVolumeMounts } from './volume-mounts.ts';

/** The pod-level values that container validation needs. */
export interface PodFacts {
  readonly volumes: VolumesByName;
  readonly claims: readonly Json[];
  readonly restartPolicy: string;
  /** The termination grace period, in seconds. */
  readonly grace: number;
  readonly hostUsers: boolean;
}

const PROTOCOLS: readonly string[] = ['SCTP', 'TCP', 'UDP'];
const PULL_POLICIES: readonly string[] = ['Always', 'IfNotPresent', 'Never'];
const RESTART_POLICIES: readonly string[] = ['Always', 'Never', 'OnFailure'];
const INIT_ONLY_ALWAYS = 'may not be set for init containers without restartPolicy=Always';
const RULES_NEED_POLICY = 'must specify restartPolicy when restart rules are used';
const NOT_EPHEMERAL = 'cannot be set for an Ephemeral Container';
/** The fields that are forbidden in an ephemeral container, in the order of the Go struct. */
const FORBIDDEN_IN_EPHEMERAL = [
  'ports',
  'resources',
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle',
] as const;

function validatePorts(ports: readonly Json[], field: string, errors: FieldErrors): void {
  const names = new Set<string>();
  for (let i = 0; i < ports.length; i++) {
    const { name = '', containerPort = 0, hostPort = 0, protocol = '' } = ports[i];
    if (name !== '') {
      const messages = portName(name);
      if (messages.length > 0) invalidEach(messages, `${field}[${i}].name`, name, errors);
      else if (names.has(name)) errors.duplicate(`${field}[${i}].name`, name);
      else names.add(name);
    }
    if (containerPort === 0) errors.required(`${field}[${i}].containerPort`);
    else validatePort(containerPort, `${field}[${i}].containerPort`, errors);
    if (hostPort !== 0) validatePort(hostPort, `${field}[${i}].hostPort`, errors);
    if (protocol === '') errors.required(`${field}[${i}].protocol`);
    else if (!PROTOCOLS.includes(protocol)) errors.notSupported(`${field}[${i}].protocol`, protocol, PROTOCOLS);
  }
}

function validateRestartRules(container: Json, field: string, errors: FieldErrors): void {
  const { restartPolicy, restartPolicyRules: rules = [] } = container;
  if (restartPolicy !== undefined && !RESTART_POLICIES.includes(restartPolicy)) {
    errors.notSupported(`${field}.restartPolicy`, restartPolicy, RESTART_POLICIES);
  }
  if (rules.length > 0 && restartPolicy === undefined) {
    errors.required(`${field}.restartPolicy`, RULES_NEED_POLICY);
  }
  if (rules.length > 20) errors.tooMany(`${field}.restartPolicyRules`, rules.length, 20);
  for (let i = 0; i < rules.length; i++) {
    const at = `${field}.restartPolicyRules[${i}]`;
    const { action = '', exitCodes } = rules[i];
    if (action !== 'Restart' && action !== 'RestartAllContainers') {
      notOneOf(`${at}.action`, action, ['Restart', 'RestartAllContainers'], errors);
    }
    if (exitCodes === undefined) errors.required(`${at}.exitCodes`, 'must be specified');
    else if (exitCodes.operator !== 'In' && exitCodes.operator !== 'NotIn') {
      notOneOf(`${at}.exitCodes.operator`, exitCodes.operator ?? '', ['In', 'NotIn'], errors);
    }
    if (exitCodes?.values?.length > 255) errors.tooMany(`${at}.exitCodes.values`, exitCodes.values.length, 255);
  }
}

/** The validation common to regular, init and ephemeral containers. */
function validateCommon(container: Json, pod: PodFacts, field: string, errors: FieldErrors): void {
  const { name = '', image = '', terminationMessagePolicy: policy = '', imagePullPolicy: pull = '' } = container;
  if (name === '') errors.required(`${field}.name`);
  else validateDnsLabel(name, `${field}.name`, errors);
  if (image === '') errors.required(`${field}.image`);
  if (policy === '') errors.required(`${field}.terminationMessagePolicy`);
  else if (policy !== 'File' && policy !== 'FallbackToLogsOnError') {
    notOneOf(`${field}.terminationMessagePolicy`, policy, ['File', 'FallbackToLogsOnError'], errors);
  }
  if (container.ports !== undefined) validatePorts(container.ports, `${field}.ports`, errors);
  if (container.env !== undefined) validateEnv(container.env, `${field}.env`, errors);
  if (container.envFrom !== undefined) validateEnvFrom(container.envFrom, `${field}.envFrom`, errors);
  if (container.volumeMounts !== undefined) {
    validateVolumeMounts(container, pod.volumes, `${field}.volumeMounts`, errors);
  }
  if (container.volumeDevices !== undefined) {
    validateVolumeDevices(container, pod.volumes, `${field}.volumeDevices`, errors);
  }
  if (pull === '') errors.required(`${field}.imagePullPolicy`);
  else if (!PULL_POLICIES.includes(pull)) errors.notSupported(`${field}.imagePullPolicy`, pull, PULL_POLICIES);
  if (container.resources !== undefined) {
    validateResources(container.resources, pod.claims, `${field}.resources`, errors);
  }
  if (container.resizePolicy !== undefined) {
    validateResizePolicy(container.resizePolicy, pod.restartPolicy, `${field}.resizePolicy`, errors);
  }
  if (container.securityContext !== undefined) {
    validateSecurityContext(container.securityContext, pod.hostUsers, `${field}.securityContext`, errors);
  }
}

/** Checks that no two ports of these containers have the same protocol, host IP and host port. */
function validateHostPorts(containers: readonly Json[], field: string, errors: FieldErrors): void {
  let taken: Set<string> | null = null;
  for (let c = 0; c < containers.length; c++) {
    const ports: readonly Json[] = containers[c].ports ?? [];
    for (let i = 0; i < ports.length; i++) {
      const { hostPort = 0, hostIP = '', protocol = '' } = ports[i];
      if (hostPort === 0) continue;
      taken ??= new Set();
      const key = `${protocol}/${hostIP}/${hostPort}`;
      if (taken.has(key)) errors.duplicate(`${field}[${c}].ports[${i}].hostPort`, key);
      taken.add(key);
    }
  }
}

/** Validates spec.containers. */
export function validateContainers(
  containers: readonly Json[] | undefined,
  pod: PodFacts,
  field: string,
  errors: FieldErrors,
): void {
  if (containers === undefined || containers === null || containers.length === 0) {
    errors.required(field);
    return;
  }
  const names = new Set<string | undefined>();
  for (let i = 0; i < containers.length; i++) {
    const container = containers[i];
    const at = `${field}[${i}]`;
    validateCommon(container, pod, at, errors);
    if (names.has(container.name)) errors.duplicate(`${at}.name`, container.name ?? '');
    names.add(container.name);
    if (container.lifecycle !== undefined) validateLifecycle(container.lifecycle, pod.grace, `${at}.lifecycle`, errors);
    validateProbes(container, pod.grace, at, errors);
    if (container.restartPolicy !== undefined || container.restartPolicyRules !== undefined) {
      validateRestartRules(container, at, errors);
    }
  }
  validateHostPorts(containers, field, errors);
}

/** Validates spec.initContainers. Only sidecars (restartPolicy Always) may have hooks and probes. */
export function validateInitContainers(
  containers: readonly Json[],
  regular: readonly Json[],
  pod: PodFacts,
  field: string,
  errors: FieldErrors,
): void {
  const names = new Set<string>(regular.map((container) => container.name));
  for (let i = 0; i < containers.length; i++) {
    const container = containers[i];
    const at = `${field}[${i}]`;
    validateCommon(container, pod, at, errors);
    if (container.restartPolicy !== undefined) validateRestartRules(container, at, errors);
    else if (container.restartPolicyRules !== undefined) errors.required(`${at}.restartPolicy`, RULES_NEED_POLICY);
    if (names.has(container.name)) errors.duplicate(`${at}.name`, container.name);
    else if (container.name) names.add(container.name);
    validateHostPorts([container], field, errors);
    if (container.restartPolicy === 'Always') {
      if (container.lifecycle !== undefined) {
        validateLifecycle(container.lifecycle, pod.grace, `${at}.lifecycle`, errors);
      }
      validateProbes(container, pod.grace, at, errors);
      continue;
    }
    for (const name of ['lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'] as const) {
      if (container[name] !== undefined) errors.forbidden(`${at}.${name}`, INIT_ONLY_ALWAYS);
    }
    eachItem(container.resizePolicy, `${at}.resizePolicy`, ({ restartPolicy }, policy) => {
      if (restartPolicy !== 'RestartContainer') return;
      errors.invalid(
        `${policy}.restartPolicy`,
        restartPolicy,
        "must not be set to 'RestartContainer' for non-sidecar initContainers",
      );
    });
  }
}

/** Validates spec.ephemeralContainers. Each needs a unique name. Ports, probes, hooks and resources are forbidden. */
export function validateEphemeralContainers(
  containers: readonly Json[],
  others: readonly Json[],
  pod: PodFacts,
  field: string,
  errors: FieldErrors,
): void {
  const otherNames = new Set<string>(others.map((container) => container.name));
  const names = new Set(otherNames);
  for (let i = 0; i < containers.length; i++) {
    const container = containers[i];
    const at = `${field}[${i}]`;
    validateCommon(container, pod, at, errors);
    validateImageWhitespace([container], `${field}`, i, errors);
    if (names.has(container.name)) errors.duplicate(`${at}.name`, container.name);
    else names.add(container.name);
    const target: string = container.targetContainerName ?? '';
    if (target !== '' && !otherNames.has(target)) errors.add('notFound', `${at}.targetContainerName`, target);
    for (const name of FORBIDDEN_IN_EPHEMERAL) {
      const { resources = {} } = container;
      if (
        name === 'resources' ? Object.keys(resources).length > 0 || holdsSentEmpty(resources) : wasSent(container, name)
      )
        errors.forbidden(`${at}.${name}`, NOT_EPHEMERAL);
    }
    const mounts: readonly Json[] = container.volumeMounts ?? [];
    for (let m = 0; m < mounts.length; m++) {
      for (const name of ['subPath', 'subPathExpr'] as const) {
        if (mounts[m][name]) errors.forbidden(`${at}.volumeMounts[${m}].${name}`, NOT_EPHEMERAL);
      }
    }
  }
}

/**
 * Rejects leading or trailing whitespace in image names. Pods get this check but pod templates do not, because a
 * template may have a blank image that is filled in later.
 */
export function validateImageWhitespace(
  containers: readonly Json[],
  field: string,
  first: number,
  errors: FieldErrors,
): void {
  for (let i = 0; i < containers.length; i++) {
    const image: string = containers[i].image ?? '';
    if (image.trim() !== image) {
      errors.invalid(`${field}[${first + i}].image`, image, 'must not have leading or trailing whitespace');
    }
  }
}
