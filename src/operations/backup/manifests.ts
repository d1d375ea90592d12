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
import { isStatus } from '../../schema/status.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../base/backup-schedule.ts';
import {
  DATA_POLICIES,
  IDLE_PARTITION,
  OVERRIDE_ANNOTATION,
  OVERRIDE_EXPIRY_ANNOTATION,
  PARTITION_ANNOTATION,
  policyFor,
  policySpec,
} from '../base/data-policy.ts';
import { FAILOVER_ANNOTATION } from '../base/failover.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import {
  FORMER_UIDS_ANNOTATION,
  LINEAGE_ANNOTATION,
  ORIGINAL_UID_ANNOTATION,
  RESTORE_ANNOTATION,
} from '../base/set-identity.ts';
import { DATA_PROFILES } from '../databases/profile.ts';
import { claimSizesOf, claimUidsOf, namedClaimsOf } from '../workload/claims.ts';
import { isServiceOf, namesNeeded } from '../workload/references.ts';
import { isDeployment } from '../workload/workload.ts';
import { withClaimMetadata } from './claim-metadata.ts';
import { withManagersOf } from './field-managers.ts';
import { ownPolicies } from './own-policies.ts';
import { withSchedules } from './saved-schedules.ts';
import { outlineOf } from './secret-outlines.ts';

const ROLES = { ...CLUSTER_ROLES, resource: 'roles' };
const ROLE_BINDINGS = { ...CLUSTER_ROLES, resource: 'rolebindings' };
const PRIORITY_CLASSES = { group: 'scheduling.k8s.io', version: 'v1', resource: 'priorityclasses' };

/** Annotations that are not saved, because they describe state in the source cluster. */
const LOCAL_ANNOTATIONS = [
  OVERRIDE_ANNOTATION,
  OVERRIDE_EXPIRY_ANNOTATION,
  RESTORE_ANNOTATION,
  FAILOVER_ANNOTATION,
  FORMER_UIDS_ANNOTATION,
  LINEAGE_ANNOTATION,
  ORIGINAL_UID_ANNOTATION,
  PARTITION_ANNOTATION,
  'deployment.kubernetes.io/revision',
];

interface Manifests {
  readonly manifests: readonly KubeObject[];
  readonly unread: readonly string[];
  /** The Secrets whose values are wanted, but may not be read. A schedule's Role names those that it knew of. */
  readonly deniedSecrets: readonly string[];
  readonly claimSizes: Readonly<Record<string, string>>;
  readonly claimUids: Readonly<Record<string, string>>;
}

interface Wanted {
  readonly set: KubeObject;
  readonly pods: readonly Pod[];
  readonly profile: string;
  /** If false, the Secrets are only outlined. If absent, they are not read. */
  readonly withSecrets?: boolean | undefined;
}

/**
 * Reads the manifests of a workload and of everything it needs to run elsewhere. Secrets have values only on request.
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
  const namedClaims = namedClaimsOf(typed, claims as readonly PersistentVolumeClaim[]);
  // The Roles of earlier releases cannot list schedules, which must not make their backups incomplete.
  const schedules = ((await read(here(BACKUP_SCHEDULES)).catch(unlessForbidden)) ?? []) as readonly BackupSchedule[];
  const deniedSecrets: string[] = [];
  const ownSecrets: KubeObject[] = [];
  for (const each of new Set(withSecrets === undefined ? [] : [...secrets, ...pulls, ...logins])) {
    const found = await read(here(SECRETS), [each]).catch(unlessForbidden);
    if (found === null && withSecrets) deniedSecrets.push(each!);
    ownSecrets.push(...(found ?? []).map((secret) => (withSecrets ? secret : outlineOf(secret, false))));
  }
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
    ...ownSecrets,
    ...(await read(here(SERVICES))).filter((service) => isServiceOf(typed, pods, service)),
    ...(await read(here(POD_DISRUPTION_BUDGETS))).filter(selectsBy('selector')),
    ...ownPolicies((await tryRead(here(NETWORK_POLICIES))).filter(selectsBy('podSelector')), set),
    ...namedClaims,
    withSchedules(withClaimMetadata(withoutPolicyPartition(set, policies.length > 0), claims), schedules),
    ...policies,
  ];
  return {
    manifests: objects.map(manifestOf),
    unread,
    deniedSecrets,
    claimSizes: claimSizesOf(typed, claims),
    claimUids: claimUidsOf(typed, claims as readonly PersistentVolumeClaim[]),
  };
}

export const manifestOf = (object: KubeObject): KubeObject => withManagersOf(object, portable(asWritten(object)));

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
