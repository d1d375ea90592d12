// A backup driver is the database-specific code for a backup that needs several members or custom logic. This file
// gives the driver access to the backup's files and to the pods of a running restore.

import { json } from 'node:stream/consumers';
import { OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import type { LoadAccess, RestoreAccess } from '../../databases/cluster-backup.ts';
import { clusterAccess, setOf } from '../../workload/cluster-access.ts';
import { nameOf } from '../../workload/objects.ts';
import { hasMembers, readPartners } from '../../workload/partners.ts';
import { type Member, memberOf, type Values } from '../../workload/transfer/member.ts';
import { isDeployment, referenceTo, resourceOf } from '../../workload/workload.ts';
import { driverFile } from '../description.ts';
import { sendFiles } from './input.ts';
import type { DatabaseRun, Run } from './run.ts';
import { loadedMembers } from './storage.ts';

const indexOf = ({ stored }: Run): Promise<unknown> => json(stored.data());

async function feed(
  { context, stored }: Run,
  name: string,
  member: Member,
  command: readonly string[],
  values: Values,
) {
  const file = stored.backup.status.files?.find((each) => each.file === driverFile(name));
  if (file === undefined) throw new OperationError(`${stored.address} has no file ${driverFile(name)}`);
  await sendFiles(context, { member, command, values }, [{ of: stored, file }]);
}

const commonOf = async (run: Run, members: readonly string[]) => ({
  members: run.cluster?.flatMap((set) => loadedMembers({ ...run.target, set })) ?? members,
  index: await indexOf(run),
  isTest: run.target.mode.purpose === 'test',
  token: run.journal.state.token,
});

/** @throws OperationError if the driver cannot restore the backup into this set */
export async function checkFit(run: Run): Promise<void> {
  const { context, target, cluster = [] } = run;
  const { commands, set, profile, mode } = target;
  const restored = cluster.map(nameOf);
  // Refuse if the cluster has StatefulSets that are not being restored. Their members would join the restored members,
  // and might then delete their own data as obsolete.
  const others = (mode.servesClients ? await readPartners(context, set, profile) : []).filter(
    (each) => hasMembers(each) && !restored.includes(nameOf(each)),
  );
  if (others.length > 0)
    throw new OperationError(
      `the cluster also has ${listed(others.map(referenceTo))}, which the backup lacks. Nothing was changed. Restore it into another namespace with -n`,
    );
  const { index, members } = await commonOf(run, loadedMembers(target));
  const why = commands?.whyUnfit?.(index, set, members);
  if (why) throw new OperationError(why);
}

interface Loading {
  readonly loader: Member;
  readonly member: string;
  readonly members: readonly string[];
  readonly values: Values;
}

export async function loadAccess(run: Run, { loader, member, members, values }: Loading): Promise<LoadAccess<unknown>> {
  return {
    ...(await commonOf(run, members)),
    member,
    text: (command, more) => loader.text(command, { ...values, ...more }),
    feed: (file, command, more) => feed(run, file, loader, command, { ...values, ...more }),
  };
}

export async function restoreAccess(run: DatabaseRun): Promise<RestoreAccess<unknown>> {
  const { context, target, found } = run;
  const { namespace, profile } = target;
  // Read the workload from the cluster. Its pods are found by their owner's UID, which the saved manifest lacks.
  const live = async (saved: StatefulSet): Promise<StatefulSet> =>
    (await context.client.get({ ...resourceOf(saved), namespace }, nameOf(saved))) as unknown as StatefulSet;
  const partners = await Promise.all((run.cluster ?? []).slice(1).map(live));
  const access = clusterAccess(context, await live(target.set), profile, partners);
  const members = isDeployment(target.set) ? [found.member!] : loadedMembers(target);
  return {
    ...access,
    ...(await commonOf(run, members)),
    feed: (file, pod, command, values = {}) =>
      feed(run, file, memberOf(context, setOf(pod, access), profile, pod), command, values),
  };
}
