// Which namespaces an installed operator serves, and whether it has its permissions there.
import type { Client } from '../../../client/client.ts';
import { SUBJECT_ACCESS_REVIEWS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { nullIfMissing } from '../../backup/manifests.ts';
import { BACKUP_SCHEDULES } from '../../base/backup-schedule.ts';
import { OperationError } from '../../base/context.ts';
import { DATA_POLICIES } from '../../base/data-policy.ts';
import { listed } from '../../base/text.ts';
import { WEBHOOK } from '../configuration.ts';

const NEEDED = [
  { verb: 'patch', group: 'apps', resource: 'statefulsets' },
  { verb: 'create', resource: 'pods', subresource: 'exec' },
  { verb: 'create', group: 'batch', resource: 'jobs' },
];

/** Reads the chart value `namespaces` back from the ValidatingWebhookConfiguration. Undefined means all namespaces. */
export const servedNamespaces = (validating: KubeObject | null): readonly string[] | undefined =>
  validating?.webhooks?.[0]?.namespaceSelector?.matchExpressions?.find(
    ({ key, operator }: Readonly<Record<string, string>>) => key === 'kubernetes.io/metadata.name' && operator === 'In',
  )?.values;

/** The permissions that the operator lacks, such as `create pods/exec in namespace shop`. `home` is the operator's namespace. */
export async function missingPermissions(
  client: Client,
  home: string,
  served: readonly string[] = [''],
): Promise<readonly string[]> {
  const user = `system:serviceaccount:${home}:${WEBHOOK}`;
  const groups = ['system:serviceaccounts', `system:serviceaccounts:${home}`, 'system:authenticated'];
  const reviews = served.flatMap((namespace) =>
    NEEDED.map(async (needed) => {
      const { status } = await client.create<KubeObject>(SUBJECT_ACCESS_REVIEWS, {
        ...{ apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', metadata: {} },
        spec: { user, groups, resourceAttributes: { ...needed, namespace } },
      });
      const what = [needed.resource, needed.subresource ?? []].flat().join('/');
      return status?.allowed ? [] : `${needed.verb} ${what}${namespace && ` in namespace ${namespace}`}`;
    }),
  );
  return (await Promise.all(reviews)).flat();
}

/**
 * Checks a change to the list of namespaces that the operator serves. "All namespaces" is passed as undefined in
 * `before`, and as an empty list in `after`.
 * @throws OperationError if the change drops a namespace that has a DataPolicy or BackupSchedule
 */
export async function refuseNarrowing(
  client: Client,
  before: readonly string[] | undefined,
  after: readonly string[],
): Promise<void> {
  if (after.length === 0) return;
  const lists = [DATA_POLICIES, BACKUP_SCHEDULES].map((kind) => client.list<KubeObject>(kind).catch(nullIfMissing));
  const used = (await Promise.all(lists))
    .flatMap((list) => list?.items ?? [])
    .map(({ metadata }) => metadata.namespace!);
  const lost = [...new Set(used)].filter((name) => (before?.includes(name) ?? true) && !after.includes(name));
  if (lost.length > 0)
    throw new OperationError(
      `the DataPolicies and BackupSchedules in ${listed(lost)} would stop working; nothing was changed. Add that to the value namespaces, or delete them first`,
    );
}
