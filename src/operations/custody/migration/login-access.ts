// Some charts keep a password out of the server's container. The operator then reads it from its Secret, which takes a Role.

import { CLUSTER_ROLE_BINDINGS, ROLE_BINDINGS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { readPolicyOf } from '../../policy/reader.ts';
import { widened } from '../../workload/job-rules.ts';
import { liveVersionOf, nameOf, putObject } from '../../workload/objects.ts';
import { loginAccess, WORKLOAD_ROLE } from '../../workload/operator-access.ts';
import type { Migration } from '../volume-sets/set.ts';

interface Binding extends KubeObject {
  readonly roleRef: { readonly name: string };
  readonly subjects?: readonly object[];
}

/** Those who run the policy's commands in this namespace. None on a local cluster, whose controllers need no role. */
async function operatorsIn({ client }: Context, namespace: string): Promise<readonly object[]> {
  const { items } = await client.list<Binding>({ ...ROLE_BINDINGS, namespace });
  const binding =
    items.find(({ roleRef }) => roleRef.name === WORKLOAD_ROLE) ??
    (await client.get<Binding>(CLUSTER_ROLE_BINDINGS, WORKLOAD_ROLE).catch(nullIfMissing));
  return binding?.subjects ?? [];
}

/** Lets the operator read the Secret with which the DataPolicy logs in to the new workload. */
export async function grantLogin(context: Context, namespace: string, { own, connection }: Migration): Promise<void> {
  const secret = connection?.secret?.name;
  if (secret === undefined || own[0] === undefined) return;
  const set = nameOf(own[0].workload);
  if ((await readPolicyOf(context.client, namespace, set)) === null) return;
  const subjects = await operatorsIn(context, namespace);
  if (subjects.length === 0) return;
  const [role, binding] = loginAccess({ namespace, set, secret }, subjects);
  const live = await liveVersionOf(context, namespace, role);
  const wanted = live === null ? role : widened(live, role);
  if (wanted !== undefined) await putObject(context, namespace, wanted);
  if ((await liveVersionOf(context, namespace, binding)) === null) await putObject(context, namespace, binding);
}
