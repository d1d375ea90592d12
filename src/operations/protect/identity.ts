// Backups without keys: how each cloud ties an identity to a ServiceAccount, and what that identity must be granted.
import { type Cloud, INSTANCE_CREDENTIALS } from '../backup/stores/clouds.ts';
import { isRestic, providerOf, type Variables } from '../backup/stores/job-settings.ts';
import type { BackupSchedule } from '../base/backup-schedule.ts';
import { OperationError } from '../base/context.ts';
import { administratorsAccount } from '../jobs/account.ts';

/** The cloud knows the ServiceAccount by its name, as with EKS Pod Identity or a GKE principal. */
const BY_NAME = 'pod';

const FORMS: Readonly<Record<Cloud, { annotation: string; pattern: RegExp; text: string }>> = {
  s3: {
    annotation: 'eks.amazonaws.com/role-arn',
    pattern: /^(pod|arn:[\w-]+:iam::\d+:role\/\S+)$/,
    text: 'the ARN of an IAM role, or "pod" for EKS Pod Identity',
  },
  azure: {
    annotation: 'azure.workload.identity/client-id',
    pattern: /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i,
    text: 'the client ID of a managed identity',
  },
  gcs: {
    annotation: 'iam.gke.io/gcp-service-account',
    pattern: /^(pod|\S+@\S+\.gserviceaccount\.com)$/,
    text: `"pod" for the ServiceAccount's own principal, or the address of a Google service account`,
  },
};

export const IDENTITY_ANNOTATIONS: readonly string[] = Object.values(FORMS).map(({ annotation }) => annotation);

interface Binding {
  /** For the ServiceAccount. */
  readonly annotations?: Variables;
  readonly podLabels?: Variables;
  readonly settings?: Variables;
}

/** @throws OperationError if the identity is not one of the store's cloud */
export function bindingOf(store: string, identity: string | undefined): Binding {
  if (identity === undefined) return {};
  const cloud = providerOf(store);
  if (cloud === undefined) throw new OperationError('--identity needs a store in S3, Azure Blob or GCS');
  const { annotation, pattern, text } = FORMS[cloud];
  if (!pattern.test(identity)) throw new OperationError(`for this store, --identity must be ${text}`);
  return {
    ...(identity !== BY_NAME && { annotations: { [annotation]: identity } }),
    ...(cloud === 'azure' && { podLabels: { 'azure.workload.identity/use': 'true' } }),
    ...(cloud === 'gcs' && { settings: { [INSTANCE_CREDENTIALS]: 'true' } }),
  };
}

/** On GKE a restic mover asks for its own token. Elsewhere the Job hands it one. */
export const moversNeedAccount = (store: string): boolean => isRestic(store) && providerOf(store) === 'gcs';

function bucketOf(store: string): { readonly bucket: string; readonly objects: string } {
  const path = store.replace(/^(\w+:\/\/|restic:s3:(https?:\/\/)?[^/]+\/|restic:\w+:)/, '');
  const parts = path.split(/[:/]/).filter(Boolean);
  return { bucket: parts[0] ?? '', objects: [...parts, '*'].join('/') };
}

function trustOf(cloud: Cloud, identity: string, namespace: string, name: string): string {
  const subject = `the cluster's OIDC issuer and the subject system:serviceaccount:${namespace}:${name}`;
  if (cloud === 'azure') return `give the managed identity a federated credential for ${subject}`;
  if (cloud === 's3')
    return identity === BY_NAME
      ? `create an EKS Pod Identity association of the role with ServiceAccount ${name} in namespace ${namespace}. The role must trust pods.eks.amazonaws.com for sts:AssumeRole and sts:TagSession, and the cluster needs the add-on eks-pod-identity-agent`
      : `in the role's trust policy, allow sts:AssumeRoleWithWebIdentity for ${subject}`;
  return identity === BY_NAME
    ? `grant that role to principal://iam.googleapis.com/projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/PROJECT_ID.svc.id.goog/subject/ns/${namespace}/sa/${name}`
    : `grant roles/iam.workloadIdentityUser on that account to serviceAccount:PROJECT_ID.svc.id.goog[${namespace}/${name}]`;
}

function rightsOf(cloud: Cloud, identity: string, { store, storeSettings }: BackupSchedule['spec']): string {
  const { bucket, objects } = bucketOf(store);
  const holder =
    identity === BY_NAME ? { s3: 'an IAM role', azure: 'a managed identity', gcs: 'the identity' }[cloud] : identity;
  if (cloud === 'gcs') return `${holder} needs roles/storage.objectUser on bucket ${bucket}`;
  if (cloud === 'azure')
    return `${holder} needs Storage Blob Data Contributor on container ${bucket}${isRestic(store) ? '' : ', and Storage Blob Delegator on its storage account'}`;
  const key = storeSettings?.PERDURE_S3_KMS_KEY;
  return [
    `${holder} needs s3:ListBucket${isRestic(store) ? ' and s3:GetBucketLocation' : ''} on bucket ${bucket}`,
    `s3:GetObject, s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload on ${objects}`,
    `kms:GenerateDataKey and kms:Decrypt on ${key ?? "the bucket's KMS key, if it has one"}`,
  ].join('; ');
}

/** What to grant in the cloud, so that a schedule works without keys. Empty if its store is in no cloud. */
export function grantsFor(
  { metadata: { namespace = '' }, spec }: BackupSchedule,
  identity: string | undefined,
): readonly string[] {
  const { store, serviceAccountName: name, test } = spec;
  const cloud = providerOf(store);
  if (cloud === undefined) return [];
  const chosen = identity ?? BY_NAME;
  const forJobs = administratorsAccount(namespace, name);
  return [
    rightsOf(cloud, chosen, spec),
    trustOf(cloud, chosen, namespace, name),
    ...(moversNeedAccount(store) && test?.namespace
      ? [`for restore tests, ${trustOf(cloud, chosen, test.namespace, name)}`]
      : []),
    `optional, for --in-cluster as a cluster administrator: the same for ServiceAccount ${forJobs.name} in namespace ${forJobs.namespace}`,
    ...(identity === undefined ? [`pass --identity with ${FORMS[cloud].text}`] : []),
  ];
}

/** The value of `--identity` that has given a ServiceAccount these annotations. */
export function identityIn(store: string, annotations: Readonly<Record<string, string>> = {}): string | undefined {
  const cloud = providerOf(store);
  return cloud && annotations[FORMS[cloud].annotation];
}
