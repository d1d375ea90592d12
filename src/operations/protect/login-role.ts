import type { KubeObject } from '../../schema/object.ts';
import { type Context, OperationError } from '../base/context.ts';
import { isMarked } from '../base/protect-mark.ts';
import { unlessForbidden } from '../base/reads.ts';
import { initSecretsOf } from '../members/init-login.ts';
import { WEBHOOK } from '../operator/configuration.ts';
import { readInstallation } from '../operator/install/installation.ts';
import { serviceAccount } from '../operator/install/rbac.ts';
import { loginAccess } from '../workload/operator-access.ts';
import type { ProtectFacts } from './plan.ts';

/**
 * The Role and RoleBinding with which the operator reads the Secret that this run or an earlier one found.
 * @throws OperationError if a new DataPolicy needs them, and the operator's namespace is unknown
 */
export async function loginRole(
  { client }: Context,
  { set, login }: ProtectFacts,
  policy: KubeObject | undefined,
): Promise<readonly KubeObject[]> {
  const secret: string | undefined =
    policy && (login || isMarked(policy)) ? policy.spec?.connection?.secret?.name : undefined;
  if (secret === undefined || !initSecretsOf(set).some(({ name }) => name === secret)) return [];
  const installation = await readInstallation(client).catch(unlessForbidden);
  const home = installation !== null && 'namespace' in installation ? installation.namespace : undefined;
  if (home === undefined) {
    if (installation?.by === 'built-in' || login === undefined) return [];
    throw new OperationError(
      `the operator must read key ${login.passwordKey} of Secret ${secret}, and its ServiceAccount is unknown. First create a DataPolicy with spec.connection.secret, and grant that Secret (docs/operator.md#permissions)`,
    );
  }
  const { namespace = '', name = '' } = set.metadata;
  return loginAccess({ namespace, set: name, secret }, [serviceAccount(home, WEBHOOK)]);
}
