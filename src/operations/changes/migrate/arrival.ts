// Reads the outcome of a migration from the new database.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Pod } from '../../../api/generated/types/core.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import { resumeBackups } from '../../backup/restore/schedules.ts';
import { OperationError } from '../../base/context.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import { selects } from '../../base/facts/selects.ts';
import { placeOf, record, volumesInService } from '../../custody/custodian.ts';
import { afterMigration } from '../../custody/decide.ts';
import { readLedger } from '../../custody/ledger.ts';
import { aliasSpec, type Backend } from '../../custody/migration/aliases.ts';
import { firstLabels, isService } from '../../custody/migration/belongings.ts';
import { externalServer } from '../../custody/migration/external.ts';
import { hasSameLayout, successorText } from '../../custody/migration/sides.ts';
import { checkSideServes } from '../../custody/migration/switch.ts';
import { flagFor } from '../../custody/risks.ts';
import { confirmServing } from '../../custody/swap/confirm.ts';
import type { MigrationSet } from '../../custody/volume-sets/set.ts';
import { replacedIn, setName, volumeNames } from '../../custody/volume-sets/set.ts';
import { updateSet } from '../../custody/volume-sets/store.ts';
import { migrationOf } from '../../databases/day-two.ts';
import { PENDING_MS } from '../../movers/mover.ts';
import { workloadOf } from '../../workload/database.ts';
import { findLeader } from '../../workload/leader.ts';
import { liveVersionOf, nameOf, typed } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { runs, untilPod } from '../../workload/pods/wait.ts';
import { type Member, memberOf } from '../../workload/transfer/member.ts';
import { firstMember, isDeployment, podsOf, referenceTo } from '../../workload/workload.ts';
import type { Run } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { ask, matches } from './compare.ts';
import { admits, type Login, type Reachable } from './logins.ts';
import type { MigrationRun } from './options.ts';

/** Waits until a workload's primary answers over the network, and with `mustBeReady` until it has passed its probes. */
export async function untilAnswering(
  run: MigrationRun,
  manifest: StatefulSet,
  login: Login,
  mustBeReady: boolean,
): Promise<Reachable & { readonly member: Member }> {
  const { context, options } = run;
  const { namespace, pendingTimeoutMs: patienceMs = PENDING_MS, timeoutMs: withinMs = START_MS } = options;
  let server: (Reachable & { readonly member: Member }) | undefined;
  await waitUntil(
    run,
    `${referenceTo(manifest)} accepts connections`,
    async () => {
      const set = await liveVersionOf(context, namespace, manifest);
      if (set === null) throw new OperationError(`another client has deleted ${referenceTo(manifest)}`);
      const name = isDeployment(set) ? podsOf(set, await podsIn(context, namespace)).map(nameOf)[0] : firstMember(set);
      if (name === undefined) return 'it has no pod';
      const profile = (await workloadOf(context, set)).profile!;
      const member = memberOf(context, set, profile, name);
      const holds = (pod: Pod): boolean => {
        server = { member, pod, profile };
        return mustBeReady ? isReady(pod) : runs(member.place.container ?? '')(pod) && Boolean(pod.status.podIP);
      };
      await untilPod(context, { namespace, name, owner: nameOf(set), withinMs, patienceMs, holds });
      return admits(context, server!, login).then(
        () => null,
        () => `${name} is starting`,
      );
    },
    withinMs,
  );
  return server!;
}

const START_MS = 5 * 60_000;

/** @throws OperationError if a Service that led to the old primary does not lead to `pod` */
async function checkServices({ context }: Run, kept: MigrationSet, pod: Pod, external?: Backend): Promise<void> {
  const { own, replaces } = kept.migration;
  for (const recorded of kept.objects.filter(isService)) {
    const reaches = ({ spec }: KubeObject, labels: Labels | undefined): boolean =>
      selects({ matchLabels: spec.selector }, labels);
    const ledToPrimary =
      reaches(recorded, firstLabels(typed(kept.workload))) &&
      aliasSpec(recorded, { own: replaces, replaces: own }, external);
    const live = ledToPrimary ? await liveVersionOf(context, kept.namespace, recorded) : null;
    const ofReplicas = replaces.slice(1).map(({ workload }) => firstLabels(typed(workload)));
    if (live !== null && ![pod.metadata.labels, ...ofReplicas].some((labels) => reaches(live, labels)))
      throw new OperationError(`Service ${nameOf(live)} does not select ${nameOf(pod)}`);
  }
}

/**
 * Checks that the whole new database serves. If it has what was compared before its start, that proves the `kept` volumes
 * superseded.
 */
export async function confirmArrival(run: MigrationRun, kept: MigrationSet): Promise<void> {
  const { context } = run;
  const { namespace, migration } = kept;
  if (migration.external !== undefined) {
    const { pod, backend } = await externalServer(context, namespace, migration.external);
    if (!isReady(pod)) throw new OperationError(`${nameOf(pod)} is not Ready`);
    return checkServices(run, kept, pod, backend);
  }
  const workload = replacedIn(kept);
  const shortfall = await confirmServing(context, typed(workload));
  const advice = `See: perdure why ${successorText(kept)} -n ${namespace}`;
  if (shortfall !== undefined && !shortfall.isStarting) throw new OperationError(`${shortfall.why}. ${advice}`);
  if (shortfall !== undefined) context.warn('next-step', `${shortfall.why} yet. ${advice}`);
  const set = typed((await liveVersionOf(context, namespace, workload)) ?? workload);
  if (!hasSameLayout(set, workload))
    throw new OperationError(`another client has applied other manifests to ${referenceTo(set)}. ${advice}`);
  const profile = (await workloadOf(context, set)).profile!;
  const { pod } = await findLeader(context, set, profile, 3);
  await checkServices(run, kept, pod);
  await checkSideServes(context, namespace, workload);
  if (migration.compared === undefined) return;
  const { volume, fingerprint } = migration.compared;
  const isOnCopy = Object.values(await volumesInService(context, { namespace, workload: set })).includes(volume);
  const found = await ask(memberOf(context, set, profile, nameOf(pod)), migrationOf(profile.name)!.describe);
  if (isOnCopy && matches(fingerprint, found)) {
    const former = await readLedger(context, placeOf(kept));
    await record(context, { namespace, workload }, (ledger, now) =>
      afterMigration(ledger, now, former, volumeNames(kept)),
    );
  } else
    context.harm(
      'wrong-result',
      `the volume, databases, accounts or number of keys of ${referenceTo(set)} have changed since it was compared. Check that you or your clients did that. Releasing ${setName(kept)} will need ${flagFor('only-copy')}`,
    );
  await resumeBackups(context, [{ namespace, set }], { wereLost: false });
  // A later run must not renew a proof that has been withdrawn since.
  await updateSet(context, kept, { migration: { ...migration, compared: undefined } });
}
