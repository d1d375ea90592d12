// Which namespaces an installed operator serves, and whether it has its permissions there.
import type { Client } from '../../../client/client.ts';
import { SUBJECT_ACCESS_REVIEWS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { BACKUP_SCHEDULES } from '../../base/backup-schedule.ts';
import { OperationError } from '../../base/context.ts';
import { DATA_POLICIES } from '../../base/data-policy.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { WEBHOOK } from '../configuration.ts';
import { type Scope, serves } from '../scope.ts';

const NEEDED = [
  { verb: 'patch', group: 'apps', resource: 'statefulsets' },
  { verb: 'create', resource: 'pods', subresource: 'exec' },
  { verb: 'create', group: 'batch', resource: 'jobs' },
];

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
 * Checks a change to the namespaces that the operator serves.
 * @throws OperationError if the change drops a namespace that has a DataPolicy or BackupSchedule
 */
export async function refuseNarrowing(client: Client, before: Scope, after: Scope): Promise<void> {
  const lists = [DATA_POLICIES, BACKUP_SCHEDULES].map((kind) => client.list<KubeObject>(kind).catch(nullIfMissing));
  const used = (await Promise.all(lists))
    .flatMap((list) => list?.items ?? [])
    .map(({ metadata }) => metadata.namespace!);
  const lost = [...new Set(used)].filter((name) => serves(before, name) && !serves(after, name));
  const fix = after.namespaces ? 'Add that to the value namespaces' : 'Remove that from the value excludedNamespaces';
  if (lost.length > 0)
    throw new OperationError(
      `the DataPolicies and BackupSchedules in ${listed(lost)} would stop working; nothing was changed. ${fix}, or delete them first`,
    );
}
