import type { KubeObject } from '../../../schema/object.ts';
import { ENGINES } from '../../accounts/engines.ts';
import { whyMonitorsObject } from '../../accounts/monitor-reports.ts';
import { acceptsNew } from '../../accounts/reports.ts';
import { isSameKey, keyText, readSources } from '../../accounts/sources.ts';
import { findJournal } from '../../custody/journal.ts';
import { isPartlyReadOnly, whyNotWritable } from '../../members/health.ts';
import { credentialsIn } from '../../members/index.ts';
import { type Run, refuse } from '../change.ts';
import { whyBusy } from '../gate/judge.ts';
import type { View } from '../gate/view.ts';
import { whyAbsentMemberObjects } from './absent-members.ts';
import { inspectMonitors } from './monitors.ts';
import { whyPodDepends, whySecretIsFixed, whyServersObject } from './obstacles.ts';
import type { Rotation } from './record.ts';
import { inspect } from './servers.ts';
import { patchSecret, whyNotHealthy } from './steps.ts';

export function refuseIf(reason: string | undefined): void {
  if (reason !== undefined) refuse(reason);
}

async function checkPolicyLogin({ context, options }: Run, rotation: Rotation, { snapshot }: View): Promise<void> {
  const { connection } = snapshot.spec;
  const own = connection.secret && { name: connection.secret.name, key: connection.secret.passwordKey ?? 'password' };
  if (own === undefined || isSameKey(own, rotation.secret)) return;
  const { username = connection.username, password } = await credentialsIn(
    context.client,
    options.namespace,
    connection,
  );
  if (password === rotation.old && (username === undefined ? rotation.isAdmin : username === rotation.user))
    refuse(
      `the DataPolicy logs in with a copy of the password. Set its connection.secret to ${keyText(rotation.secret)} first`,
    );
}

const failed = ({ message }: Error): never => refuse(message);

/**
 * Checks the manifests for obstacles before a password rotation starts. Otherwise the rotation could fail halfway, when
 * the database already has the new password.
 * @throws OperationError
 */
export async function checkManifests(
  run: Run,
  rotation: Rotation,
  secret: KubeObject,
  views: readonly View[],
): Promise<void> {
  const engine = ENGINES.get(rotation.profile)!;
  refuseIf(whySecretIsFixed(secret));
  if (/[\n\0]/.test(rotation.old)) refuse(`${keyText(rotation.secret)} has more than one line`);
  for (const view of views) {
    const { set, namespace, name: workload } = view.snapshot.facts;
    refuseIf(
      whyPodDepends(
        set.spec.template.spec,
        await readSources(run.context, run.options.namespace, [set]),
        rotation,
        engine,
      ),
    );
    refuseIf(whyBusy(view.snapshot)?.message);
    await checkPolicyLogin(run, rotation, view);
    for (const operation of ['change', 'restore'] as const)
      if (await findJournal(run.context, { operation, namespace, workload }))
        refuse(`a ${operation} of sts/${workload} has not finished`);
  }
  await patchSecret(run, rotation, secret, true).catch(failed);
}

/** Like `checkManifests`, for the running members. @throws OperationError */
export async function checkMembers(run: Run, rotation: Rotation, views: readonly View[]): Promise<void> {
  const [unwritable] = views
    .flatMap(({ snapshot }) => snapshot.data?.members ?? [])
    .flatMap((each) => (isPartlyReadOnly(each) ? null : whyNotWritable(each)) ?? []);
  const unhealthy = whyNotHealthy(views) ?? unwritable?.message;
  if (unhealthy !== undefined) refuse(`the database is not healthy: ${unhealthy}`);
  const reports = await inspect(run, rotation).catch(failed);
  refuseIf(whyServersObject(reports, rotation, ENGINES.get(rotation.profile)!));
  refuseIf(whyMonitorsObject(await inspectMonitors(run, rotation).catch(failed), reports));
  const sets = views.map(({ snapshot }) => snapshot.facts);
  refuseIf(await whyAbsentMemberObjects(run, rotation, sets, reports));
}

/** Checks the members whose password a repair changes. They need not be healthy. @throws OperationError */
export async function checkRepairable(run: Run, rotation: Rotation): Promise<void> {
  const servers = await inspect(run, rotation).catch(failed);
  const changed = servers.map((each) => ({
    ...each,
    accepts: 'old' as const,
    obstacles: acceptsNew(each) ? [] : each.obstacles,
  }));
  if (!servers.every(acceptsNew)) refuseIf(whyServersObject(changed, rotation, ENGINES.get(rotation.profile)!));
}
