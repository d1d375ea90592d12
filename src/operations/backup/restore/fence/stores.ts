// Where no NetworkPolicy confines a copy, a backup tool in its pods could overwrite the source's archive.
import type { KubeObject } from '../../../../schema/object.ts';
import type { Context } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { listed } from '../../../base/text.ts';
import { refuseUnlessAccepted } from '../../../custody/risks.ts';
import { nameOf } from '../../../workload/objects.ts';
import { reportedEnforcement } from './enforcement.ts';

const STORE_VARIABLE =
  /^(AWS_SECRET_ACCESS_KEY|AZURE_STORAGE_\w*(KEY|TOKEN|STRING)|GOOGLE_APPLICATION_CREDENTIALS|WAL[EG]_\w+_PREFIX|PGBACKREST_REPO\d*_(S3|GCS|AZURE)_\w+|LITESTREAM_SECRET_ACCESS_KEY|RESTIC_REPOSITORY)$/;

function storeVariables({ spec }: StatefulSet, objects: readonly KubeObject[]): readonly string[] {
  const { containers, initContainers = [] } = spec.template.spec;
  const keysOf = (kind: string, name: string | undefined) =>
    Object.keys(objects.find((each) => each.kind === kind && nameOf(each) === name)?.data ?? {});
  const names = [...initContainers, ...containers].flatMap(({ env = [], envFrom = [] }) => [
    ...env.map(({ name }) => name),
    ...envFrom.flatMap(({ secretRef, configMapRef, prefix = '' }) =>
      [...keysOf('Secret', secretRef?.name), ...keysOf('ConfigMap', configMapRef?.name)].map((key) => prefix + key),
    ),
  ]);
  return [...new Set(names.filter((name) => STORE_VARIABLE.test(name)))];
}

/** @throws OperationError if the copy has the settings of a store, and NetworkPolicies are known not to apply to it */
export async function checkStoresClosed(context: Context, set: StatefulSet, objects: readonly KubeObject[]) {
  const variables = storeVariables(set, objects);
  if (variables.length === 0) return;
  if (set.spec.template.spec.hostNetwork || (await reportedEnforcement(context))?.is === 'ignored')
    refuseUnlessAccepted(
      context,
      'open-network',
      `no NetworkPolicy is enforced for the copy, so it could write to its source's store with ${listed(variables, 8)}`,
    );
}
