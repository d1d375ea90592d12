import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { counted } from '../../base/text.ts';
import { endInheritedLosses } from '../../custody/custodian.ts';
import { startReplicaSets } from '../../custody/swap/replica-sets.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { ensureLogins } from '../../workload/passwords.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { checkOtherAccounts, earlierPasswords } from './adopt-password.ts';
import { workloadsOf } from './in-place.ts';
import { applyPolicy } from './place.ts';
import { recordRestored } from './record.ts';
import { releaseFields } from './release-fields.ts';
import type { Run } from './run.ts';

function warnOfBlockedCommits({ context, target, found: { commit, member } }: Run): void {
  const { replicas = 1 } = target.set.spec;
  if (!commit?.known) return;
  const { needed, setting, fallsBack } = commit.value;
  if (fallsBack || needed < Math.max(1, replicas)) return;
  context.harm(
    'locked-out',
    `${member} cannot commit: ${setting} requires ${counted(needed, 'replica')}, and the restore starts ${Math.max(0, replicas - 1)}. Change that setting, or add replicas`,
  );
}

/** Creates the claims that differ from their templates, and returns the live workload. */
async function provideLaterClaims({ context, target }: Run): Promise<KubeObject> {
  const { namespace, set, storage } = target;
  for (const claim of storage.laterClaims)
    if ((await claimIn(context, namespace, claim.metadata.name)) === null)
      await context.client.create({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim);
  return context.client.get<KubeObject>(workloadsOf(target), nameOf(set));
}

/**
 * Scales the StatefulSet up. The other members copy their data from the first member, as they would from any leader.
 */
async function startOthers(run: Run, live: KubeObject): Promise<void> {
  const { context, target } = run;
  const { replicas = 1 } = target.set.spec;
  if (replicas === 0) return;
  const workload = { set: typed(live), profile: target.profile };
  await ensureLogins(context, workload, earlierPasswords(run));
  await checkOtherAccounts(run, workload);
  // A user may have scaled the StatefulSet since an earlier run of this restore, so scale up only if the replica count
  // is still 1.
  if (replicas > 1 && live.spec.replicas === 1)
    await context.client.patch(workloadsOf(target), nameOf(target.set), 'merge', { spec: { replicas } });
}

async function handOver({ context, target, journal }: Run): Promise<void> {
  await applyPolicy(context, target);
  await releaseFields(context, target, journal.state.token);
}

export async function finishNew(run: Run): Promise<void> {
  const live = await provideLaterClaims(run);
  await endInheritedLosses(run.context, { namespace: run.target.namespace, workload: live });
  warnOfBlockedCommits(run);
  await startOthers(run, live);
  await handOver(run);
}

/** A later step waits for the replicas, and checks that the leader can commit. */
export async function finishReplacement(run: Run): Promise<void> {
  const { context, target, journal } = run;
  const { namespace, set } = target;
  const live = await provideLaterClaims(run);
  await recordRestored(run);
  await endInheritedLosses(context, { namespace, workload: live });
  await startOthers(run, live);
  if (journal.isHeld) await startReplicaSets(context, namespace, nameOf(set));
  await handOver(run);
}
