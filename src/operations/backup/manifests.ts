import type { Client, Target } from '../../client/client.ts';
import { asWritten } from '../../client/manifests/index.ts';
import {
  CLUSTER_ROLES,
  CONFIG_MAPS,
  NETWORK_POLICIES,
  PERSISTENT_VOLUME_CLAIMS,
  POD_DISRUPTION_BUDGETS,
  SECRETS,
  SERVICE_ACCOUNTS,
  SERVICES,
  STORAGE_CLASSES,
} from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import { isStatus, StatusError } from '../../schema/status.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../base/backup-schedule.ts';
import {
  DATA_POLICIES,
  IDLE_PARTITION,
  OVERRIDE_ANNOTATION,
  PARTITION_ANNOTATION,
  policyFor,
  policySpec,
} from '../base/data-policy.ts';
import type { Container, Pod, StatefulSet } from '../base/observed.ts';
import { FORMER_UIDS_ANNOTATION, LINEAGE_ANNOTATION, ORIGINAL_UID_ANNOTATION } from '../base/set-identity.ts';
import { DATA_PROFILES } from '../databases/profile.ts';
import { withClaimMetadata } from './claim-metadata.ts';
import { claimSizesOf, claimUidsOf, namedClaimsOf, RESTORE_ANNOTATION } from './claims.ts';
import { withManagersOf } from './field-managers.ts';
import { ownPolicies } from './own-policies.ts';
import { withSchedules } from './saved-schedules.ts';
import { isDeployment } from './workload.ts';

const ROLES = { ...CLUSTER_ROLES, resource: 'roles' };
const ROLE_BINDINGS = { ...CLUSTER_ROLES, resource: 'rolebindings' };
const PRIORITY_CLASSES = { group: 'scheduling.k8s.io', version: 'v1', resource: 'priorityclasses' };

/** Annotations that are not saved, because they describe state in the source cluster. */
const LOCAL_ANNOTATIONS = [
  OVERRIDE_ANNOTATION,
  RESTORE_ANNOTATION,
  FORMER_UIDS_ANNOTATION,
  LINEAGE_ANNOTATION,
  ORIGINAL_UID_ANNOTATION,
  PARTITION_ANNOTATION,
  'deployment.kubernetes.io/revision',
];

interface Names {
  readonly configMaps: ReadonlySet<string>;
  readonly secrets: ReadonlySet<string>;
}

/** The ConfigMaps and Secrets that a workload's pods use. With `optional: false`, only those that they need to start. */
export function namesNeeded({ spec }: StatefulSet, { optional = true } = {}): Names {
  const configMaps = new Set<string | undefined>();
  const secrets = new Set<string | undefined>();
  const nameIn = (reference?: { readonly name?: string | undefined; readonly optional?: boolean | undefined }) =>
    optional || !reference?.optional ? reference?.name : undefined;
  const { initContainers = [], containers = [], volumes = [], imagePullSecrets = [] } = spec.template.spec ?? {};
  for (const { env = [], envFrom = [] } of [...initContainers, ...containers] as readonly Container[]) {
    for (const { valueFrom } of env) {
      configMaps.add(nameIn(valueFrom?.configMapKeyRef));
      secrets.add(nameIn(valueFrom?.secretKeyRef));
    }
    for (const { configMapRef, secretRef } of envFrom) {
      configMaps.add(nameIn(configMapRef));
      secrets.add(nameIn(secretRef));
    }
  }
  for (const { configMap, secret, projected } of volumes) {
    configMaps.add(nameIn(configMap));
    secrets.add(nameIn(secret && { name: secret.secretName, optional: secret.optional }));
    for (const source of projected?.sources ?? []) {
      configMaps.add(nameIn(source.configMap));
      secrets.add(nameIn(source.secret));
    }
  }
  for (const { name } of imagePullSecrets) secrets.add(nameIn({ name, optional: true }));
  const named = (names: ReadonlySet<string | undefined>): ReadonlySet<string> =>
    new Set([...names].flatMap((name) => (name === undefined || name === '' ? [] : [name])));
  return { configMaps: named(configMaps), secrets: named(secrets) };
}

interface Manifests {
  readonly manifests: readonly KubeObject[];
  readonly unread: readonly string[];
  readonly claimSizes: Readonly<Record<string, string>>;
  readonly claimUids: Readonly<Record<string, string>>;
}

interface Wanted {
  readonly set: KubeObject;
  readonly pods: readonly Pod[];
  readonly profile: string;
  readonly withSecrets: boolean;
}

/**
 * Reads the manifests of a workload and of everything it needs to run elsewhere. Secrets are included only on request.
 *
 * Some kinds, such as NetworkPolicy, are not essential for a restore. If reading one is forbidden, it is skipped and
 * listed in `unread`. An incomplete backup is better than none.
 */
export async function manifestsFor(client: Client, { set, pods, profile, withSecrets }: Wanted): Promise<Manifests> {
  const { namespace = '', name = '' } = set.metadata;
  const typed = set as unknown as StatefulSet;
  const { template, volumeClaimTemplates = [] } = typed.spec;
  const here = (target: Target): Target => ({ ...target, namespace });
  const read = async (target: Target, names?: Iterable<string | undefined>): Promise<readonly KubeObject[]> => {
    if (names === undefined) return (await client.list<KubeObject>(target).catch(nullIfMissing))?.items ?? [];
    const found = [...new Set(names)].map((each) =>
      each ? client.get<KubeObject>(target, each).catch(nullIfMissing) : null,
    );
    return (await Promise.all(found)).flatMap((object) => object ?? []);
  };
  const unread: string[] = [];
  const tryRead: typeof read = (target, names) =>
    read(target, names).catch((error: unknown) => {
      if (!isStatus(error, 'Forbidden')) throw error;
      unread.push(target.resource);
      return [];
    });
  const selectsBy =
    (field: string) =>
    ({ spec }: KubeObject): boolean =>
      spec?.[field] !== undefined && labelSelectorMatcher(spec[field]).matches(template.metadata?.labels);

  const account = template.spec.serviceAccountName || 'default';
  // Skip the "default" ServiceAccount and all references to token Secrets, because Kubernetes provides both in the
  // target namespace.
  const accounts = (await tryRead(here(SERVICE_ACCOUNTS), account === 'default' ? [] : [account])).map(
    ({ secrets: _, ...rest }) => rest as KubeObject,
  );
  const bindings = (await tryRead(here(ROLE_BINDINGS))).flatMap((binding) => bindingFor(account, binding));
  const bound = (kind: string): string[] =>
    bindings.map(({ roleRef }) => roleRef as Reference).flatMap((role) => (role.kind === kind ? role.name : []));
  const pulls = accounts.flatMap(({ imagePullSecrets = [] }) =>
    (imagePullSecrets as Reference[]).map((each) => each.name),
  );
  const { configMaps, secrets } = namesNeeded(typed);
  const named = await tryRead(here(DATA_POLICIES), isDeployment(set) ? [] : [name]);
  // A DataPolicy that covers several StatefulSets might be named after another set, so list all policies if none has
  // this set's name. Errors are ignored, because a backup must also work without permission to list them.
  const others = named.length > 0 || isDeployment(set) ? [] : await read(here(DATA_POLICIES)).catch(() => []);
  const policies = [policyFor(set.metadata.namespace ?? '', name, [...named, ...others]) ?? []].flat();
  const logins = policies.map((policy) => policySpec(policy).connection.secret?.name);
  const claims = await tryRead(here(PERSISTENT_VOLUME_CLAIMS));
  const namedClaims = namedClaimsOf(typed, claims);
  // The Roles of earlier releases cannot list schedules, which must not make their backups incomplete.
  const schedules = ((await read(here(BACKUP_SCHEDULES)).catch(unlessForbidden)) ?? []) as readonly BackupSchedule[];
  const objects = [
    ...(await tryRead(
      STORAGE_CLASSES,
      [...volumeClaimTemplates, ...namedClaims].map(({ spec }) => spec?.storageClassName),
    )),
    ...(await tryRead(PRIORITY_CLASSES, [template.spec.priorityClassName])),
    ...(await tryRead(DATA_PROFILES)).filter(({ metadata }) => metadata.name === profile),
    ...accounts,
    ...(await tryRead(CLUSTER_ROLES, bound('ClusterRole'))),
    ...(await tryRead(here(ROLES), bound('Role'))),
    ...bindings,
    ...(await read(here(CONFIG_MAPS), configMaps)),
    ...(await read(here(SECRETS), withSecrets ? [...secrets, ...pulls, ...logins] : [])),
    ...(await read(here(SERVICES))).filter((service) => isServiceOf(typed, pods, service)),
    ...(await read(here(POD_DISRUPTION_BUDGETS))).filter(selectsBy('selector')),
    ...ownPolicies((await tryRead(here(NETWORK_POLICIES))).filter(selectsBy('podSelector'))),
    ...namedClaims,
    withSchedules(withClaimMetadata(withoutPolicyPartition(set, policies.length > 0), claims), schedules),
    ...policies,
  ];
  return {
    manifests: objects.map(manifestOf),
    unread,
    claimSizes: claimSizesOf(typed, claims),
    claimUids: claimUidsOf(typed, claims),
  };
}

export const manifestOf = (object: KubeObject): KubeObject => withManagersOf(object, portable(asWritten(object)));

/** Whether an error is a 404. This checks the status code, because the 404 for an unknown kind has no `reason`. */
export const isMissing = (error: unknown): boolean => error instanceof StatusError && error.code === 404;

export const nullIfMissing = (error: unknown): null => {
  if (isMissing(error)) return null;
  throw error;
};

export function unlessForbidden(error: unknown): null {
  if (isStatus(error, 'Forbidden')) return null;
  throw error;
}

interface Reference {
  readonly kind?: string;
  readonly name: string;
  readonly namespace?: string;
}

/**
 * Returns a copy of a RoleBinding with this ServiceAccount as its only subject. The subject's namespace is omitted, so
 * it defaults to the namespace of the restored binding. Otherwise the binding would grant permissions to the account in
 * the source namespace.
 */
function bindingFor(account: string, binding: KubeObject): readonly KubeObject[] {
  const own = binding.metadata.namespace;
  const isBound = ((binding.subjects ?? []) as Reference[]).some(
    ({ kind, name, namespace }) => kind === 'ServiceAccount' && name === account && (namespace || own) === own,
  );
  return isBound ? [{ ...binding, subjects: [{ kind: 'ServiceAccount', name: account }] }] : [];
}

export function isServiceOf(set: StatefulSet, pods: readonly Pod[], { metadata, spec }: KubeObject): boolean {
  // Skip a Service that a DataPolicy owns, because the policy recreates it.
  if (metadata.ownerReferences?.some(({ kind }) => kind === 'DataPolicy')) return false;
  if (metadata.name === set.spec.serviceName) return true;
  const labels = set.spec.template.metadata?.labels ?? {};
  const selector = Object.entries<string>(spec?.selector ?? {});
  // A Service without a selector can still belong to the workload, because the database may write the endpoints itself.
  // Match such a Service by its name or labels.
  if (selector.length === 0)
    return metadata.name === set.metadata.name || labelSelectorMatcher(set.spec.selector).matches(metadata.labels);
  const podLabels = pods.map((pod) => pod.metadata.labels ?? {});
  if (podLabels.some((each) => selector.every(([key, value]) => each[key] === value))) return true;
  // No pod matches the selector now, but the Service may still belong to the workload. For example, it may select
  // `role=replica` while no member has that role.
  return (
    selector.some(([key]) => key in labels) &&
    selector.every(([key, value]) => (key in labels ? labels[key] === value : podLabels.some((each) => key in each)))
  );
}

/**
 * Removes the rollout partition if a DataPolicy wrote it. After a restore, the restored DataPolicy writes a new
 * partition.
 */
function withoutPolicyPartition(set: KubeObject, hasPolicy: boolean): KubeObject {
  const { updateStrategy = {}, ...spec } = set.spec ?? {};
  const { partition, ...rollingUpdate } = updateStrategy.rollingUpdate ?? {};
  if (partition === undefined || (partition !== IDLE_PARTITION && !hasPolicy)) return set;
  return { ...set, spec: { ...spec, updateStrategy: { ...updateStrategy, rollingUpdate } } };
}

/**
 * Strips the metadata that makes sense only at the source:
 * - The namespace is chosen at restore time.
 * - Owner references would point to missing objects, so the garbage collector would delete the restored object.
 * - Finalizers would have no controller to remove them.
 */
function portable(object: KubeObject): KubeObject {
  const { namespace: _, ownerReferences: __, finalizers: ___, annotations, ...metadata } = object.metadata;
  const kept = Object.entries(annotations ?? {}).filter(([key]) => !LOCAL_ANNOTATIONS.includes(key));
  return { ...object, metadata: { ...metadata, ...(kept.length > 0 && { annotations: Object.fromEntries(kept) }) } };
}
