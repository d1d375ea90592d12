// Which namespaces an installed operator serves, and whether it has its permissions there.
import type { Client } from '../../../client/client.ts';
import { SUBJECT_ACCESS_REVIEWS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { BACKUP_SCHEDULES } from '../../base/backup-schedule.ts';
import { OperationError } from '../../base/context.ts';
import { DATA_POLICIES } from '../../base/data-policy.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { STANDBYS } from '../../base/standby.ts';
import { listed } from '../../base/text.ts';
import { VALIDATING, WEBHOOK } from '../configuration.ts';
import { scopeOf, serves } from '../scope.ts';
import { accessBinding, readAccessBindings, servedScope } from './access.ts';
import { isOwned } from './owned.ts';
import { type OperatorValues, scopeFor, servesAll } from './values.ts';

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

/** The namespaces that have a DataPolicy, BackupSchedule or Standby. */
export async function namespacesInUse(client: Client): Promise<readonly string[]> {
  const lists = [DATA_POLICIES, BACKUP_SCHEDULES, STANDBYS].map((kind) =>
    client.list<KubeObject>(kind).catch(nullIfMissing),
  );
  const used = (await Promise.all(lists))
    .flatMap((list) => list?.items ?? [])
    .map(({ metadata }) => metadata.namespace!);
  return [...new Set(used)].sort();
}

/**
 * The bindings that keep the present policies and schedules working with these values.
 * @throws OperationError if the values leave out a namespace that has one
 */
export async function bindingsToKeep(
  client: Client,
  home: string,
  values: OperatorValues,
): Promise<readonly KubeObject[]> {
  const validating = await client.get<KubeObject>(VALIDATING, WEBHOOK).catch(nullIfMissing);
  if (validating === null) return [];
  const before = await servedScope(client, home, scopeOf(validating));
  const after = scopeFor(values);
  const working = (await namespacesInUse(client)).filter((name) => serves(before, name));
  const lost = working.filter((name) => !serves(after, name));
  const fix = after.namespaces ? 'Add that to the value namespaces' : 'Remove that from the value excludedNamespaces';
  if (lost.length > 0)
    throw new OperationError(
      `the DataPolicies and BackupSchedules in ${listed(lost)} would stop working; nothing was changed. ${fix}, or delete them first`,
    );
  if (after.namespaces !== undefined || servesAll(values)) return [];
  const lasting = (await readAccessBindings(client, home)).filter((each) => !isOwned(each));
  return working
    .filter((name) => !lasting.some(({ metadata }) => metadata.namespace === name))
    .map((name) => accessBinding(home, name));
}
