// Builds every pod that a backup, restore or schedule runs beside a workload.
import { compareQuantity } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { type MeshProxy, withMarks } from './marks.ts';

/**
 * A readiness gate whose condition is never set. A helper pod is therefore never Ready, so no PodDisruptionBudget
 * counts it as healthy, even if the budget selects all pods.
 */
const NEVER_READY = { conditionType: 'perdure.dev/never-ready' };
/**
 * Pod template annotations that a helper pod does not inherit, because they name a container or an IP address that only
 * the workload's own pods have.
 */
const MEMBER_ANNOTATION = /^container\.(apparmor|seccomp)\.|^cni\.projectcalico\.org\/ipAddrs/;
const COMPUTE = ['cpu', 'memory', 'ephemeral-storage'];

/** The user of a BackupSchedule's Jobs, which owns the files in a `pvc:` store. */
export const JOB_USER = 65532;
export const JOB_CONTAINER = 'perdure';
/** The user of a mover that may not run as root, if the workload names none. */
export const FALLBACK_USER = 65534;

/** What the `restricted` Pod Security level requires, besides a user other than root. */
export const RESTRICTED = {
  pod: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  container: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
};

export const helperAnnotations = ({ spec }: StatefulSet): Labels =>
  Object.fromEntries(
    Object.entries(spec.template.metadata?.annotations ?? {}).filter(([key]) => !MEMBER_ANNOTATION.test(key)),
  );

export interface Resources {
  readonly requests: Readonly<Record<string, string>>;
  readonly limits?: Readonly<Record<string, string>>;
}

/**
 * Returns the requests and limits of the member's largest container, without devices. Helper pods use these values
 * because the namespace's quotas and LimitRanges already accept them.
 */
export function memberResources({ spec }: StatefulSet): Required<Resources> {
  const compute = (all: Resources['limits'] = {}) =>
    Object.fromEntries(Object.entries(all).filter(([name]) => COMPUTE.includes(name)));
  const all = spec.template.spec.containers.map(({ resources }) => ({
    requests: compute({ ...resources?.limits, ...resources?.requests }),
    limits: compute(resources?.limits),
  }));
  const memory = ({ requests, limits }: Resources): string => limits?.memory ?? requests.memory ?? '0';
  return all.sort((a, b) => compareQuantity(memory(b), memory(a)))[0]!;
}

function inheritedFrom({ spec: { template } }: StatefulSet): object {
  const { nodeSelector, affinity, tolerations, schedulerName, priorityClassName, runtimeClassName } = template.spec;
  // Inherit the ServiceAccount as well as `imagePullSecrets`, because the account may provide further pull Secrets.
  const { serviceAccountName, imagePullSecrets, securityContext } = template.spec;
  return {
    ...{ nodeSelector, tolerations, schedulerName, priorityClassName, runtimeClassName },
    ...{ serviceAccountName, imagePullSecrets, securityContext },
    affinity: affinity?.nodeAffinity && { nodeAffinity: affinity.nodeAffinity },
  };
}

/**
 * Builds a pod that inherits the scheduling, ServiceAccount, pull Secrets and security context of a workload's members.
 * It inherits no labels. Each field of `spec` replaces the inherited field, even if its value is undefined.
 */
export function helperPod(
  workload: StatefulSet | undefined,
  metadata: object,
  spec: object,
  proxy: MeshProxy = 'none',
): KubeObject {
  const whole = { ...(workload && inheritedFrom(workload)), ...spec, readinessGates: [NEVER_READY] };
  return JSON.parse(
    JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: withMarks(metadata, proxy), spec: whole }),
  );
}
