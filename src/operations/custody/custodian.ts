// Observes a database for the decisions in custody/, and records their results in its ledger.

import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import { DATA_POLICIES } from '../base/data-policy.ts';
import type { KnownData } from '../base/member-facts.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../base/observed.ts';
import { ledgerName, lossesOn } from '../base/recorded-loss.ts';
import { lastingUid } from '../base/set-identity.ts';
import { memberTransport } from '../members/index.ts';
import { readPolicyOf } from '../policy/reader.ts';
import { queryWhole, workloadOf } from '../workload/database.ts';
import { liveVersionOf, nameOf, typed } from '../workload/objects.ts';
import { podsIn } from '../workload/pods/claims.ts';
import { isDeployment, runningPods } from '../workload/workload.ts';
import {
  advanced,
  beforeReplacing,
  confirmed,
  evidenceIn,
  hasProofs,
  identifiesData,
  type Observation,
  type Reading,
  witnessesIn,
} from './decide.ts';
import { type FileSample, sampleCommand, sampleIn, statCommand } from './file-sample.ts';
import { type Ledger, type Place, readLedger, updateLedger } from './ledger.ts';
import {
  type Holdings,
  historyIn,
  merged,
  recordsLoss,
  withDelegated,
  withHistoryOf,
  withoutInherited,
} from './losses.ts';
import { claimsIn } from './swap/rebind.ts';
import { claimsOfWorkload } from './swap/stop.ts';

const SAMPLE_MS = 30_000;

/** A workload, by its namespace and any version of its manifest. It need not exist now. */
export interface Subject {
  readonly namespace: string;
  readonly workload: KubeObject;
}

export const placeOf = ({ namespace, workload }: Subject): Place => ({ namespace, name: nameOf(workload) });

const areBound = (claims: readonly PersistentVolumeClaim[]): readonly PersistentVolumeClaim[] =>
  claims.filter(({ metadata, spec }) => spec.volumeName && !metadata.deletionTimestamp);

/** For each claim of the workload, the name of its volume. */
export async function volumesInService(context: Context, { namespace, workload }: Subject) {
  const claims = areBound(claimsOfWorkload(typed(workload), await claimsIn(context, namespace)));
  return Object.fromEntries(claims.map((each): [string, string] => [nameOf(each), each.spec.volumeName!]));
}

export async function holdingsOf(context: Context, { namespace, workload }: Subject): Promise<Holdings> {
  const claims = areBound(await claimsIn(context, namespace));
  const volumesOf = (some: readonly PersistentVolumeClaim[]): string[] => some.map(({ spec }) => spec.volumeName!);
  return { volumes: volumesOf(claimsOfWorkload(typed(workload), claims)), existing: volumesOf(claims) };
}

/** Ends the losses of volumes that no longer exist. Call it once a restore has brought the data back. */
export async function endInheritedLosses(context: Context, subject: Subject): Promise<void> {
  try {
    if ((await readLedger(context, placeOf(subject))).losses.length === 0) return;
    const holdings = await holdingsOf(context, subject);
    await updateLedger(context, placeOf(subject), (ledger) => withoutInherited(ledger, holdings));
  } catch (error) {
    // The loss stays on record, and the next change asks the user to accept it.
    if (!isStatus(error, 'Forbidden')) throw error;
  }
}

/** Runs a command in each container that mounts a claim, and parses the files that it prints. */
async function filesIn({ client, clock }: Context, pod: Pod, commandFor: (mounts: string[]) => readonly string[]) {
  const claims = new Set(pod.spec.volumes?.filter((each) => each.persistentVolumeClaim).map(({ name }) => name));
  let printed = '';
  for (const { name, volumeMounts = [] } of pod.spec.containers) {
    const mounts = volumeMounts.filter((each) => claims.has(each.name));
    if (mounts.length === 0) continue;
    const command = commandFor(mounts.map(({ mountPath }) => mountPath));
    printed += await memberTransport(client, clock, SAMPLE_MS).exec(pod, name, command);
    for (const each of mounts) claims.delete(each.name);
  }
  return sampleIn(printed);
}

async function read(context: Context, set: StatefulSet, { successor }: Ledger): Promise<Reading | string> {
  const { profile } = await workloadOf(context, set);
  const data = profile && (await queryWhole(context, set, profile));
  const pods = await podsIn(context, set.metadata.namespace ?? '');
  const running = runningPods(set, pods);
  if (data === undefined && running.length < (set.spec.replicas || 1)) return 'a member is not running';
  const witnesses = data && witnessesIn(data);
  if (typeof witnesses === 'string') return witnesses;
  const anonymous = witnesses?.filter((each) => !identifiesData(each)).map(({ name }) => name) ?? running.map(nameOf);
  const [files, sampled]: Record<string, FileSample>[] = [{}, {}];
  // The name of a Deployment's pod changes with every start.
  const keyOf = (pod: Pod): string => (isDeployment(set) ? nameOf(set) : nameOf(pod));
  for (const pod of pods) {
    if (anonymous.includes(nameOf(pod))) files![keyOf(pod)] = await filesIn(context, pod, sampleCommand);
    const earlier = successor?.evidence?.files?.[keyOf(pod)] ?? {};
    if (Object.keys(earlier).length > 0 && (running.includes(pod) || anonymous.includes(nameOf(pod))))
      sampled![keyOf(pod)] = await filesIn(context, pod, () => statCommand(earlier));
  }
  return { set, data, sampled: sampled!, evidence: evidenceIn(set, data, anonymous.length > 0 ? files : undefined) };
}

async function historyOf(
  context: Context,
  subject: Subject,
  live: KubeObject | null,
  ledger: Ledger,
  volumes: string[],
) {
  if (ledger.isDamaged) return `ConfigMap ${ledgerName(placeOf(subject))} is damaged`;
  if (isDeployment(subject.workload)) return [];
  const policy = await readPolicyOf(context.client, subject.namespace, nameOf(subject.workload)).catch(
    (error: unknown) => (isStatus(error, 'Forbidden') ? 'you may not read DataPolicies' : Promise.reject(error)),
  );
  if (typeof policy === 'string') return policy;
  const uid = (live && lastingUid(live)) ?? '';
  // Without a workload, the history of any earlier one of its name describes the volumes that it left.
  const isOwn = ({ setUid }: KnownData): boolean => live === null || setUid === uid;
  const recorded = merged(historyIn(ledger, volumes, uid), ledger.history.filter(isOwn));
  return merged((policy?.status?.history ?? []).filter(isOwn), recorded);
}

export async function observe(context: Context, subject: Subject, ledger: Ledger): Promise<Observation> {
  const live = await liveVersionOf(context, subject.namespace, subject.workload);
  const volumes = await volumesInService(context, { ...subject, workload: live ?? subject.workload });
  const history = await historyOf(context, subject, live, ledger, Object.values(volumes));
  if (live === null || live.metadata.deletionTimestamp)
    return { volumes, history, reading: 'it is being deleted, or is gone' };
  const reading = await read(context, typed(live), ledger).catch(({ message }: Error) => {
    context.signal.throwIfAborted();
    return message;
  });
  return { volumes, history, reading };
}

/** Observes the database, and applies a decision to its ledger. */
export async function record(
  context: Context,
  subject: Subject,
  decide: (ledger: Ledger, now: Observation) => Ledger,
): Promise<Observation> {
  const now = await observe(context, subject, await readLedger(context, placeOf(subject)));
  await updateLedger(context, placeOf(subject), (ledger) => decide(ledger, now));
  return now;
}

/** Keeps the proof of kept volumes up to date, if there are any. */
export async function advance(context: Context, subject: Subject, restarted?: string): Promise<void> {
  if (hasProofs(await readLedger(context, placeOf(subject))))
    await record(context, subject, (ledger, now) => advanced(ledger, now, restarted));
}

/**
 * Call this while the workload still runs on the data that a restore or swap replaces. The workload gets a new UID,
 * which restarts a DataPolicy's history, so this also attaches that history's losses to the present volumes.
 */
export async function recordReplacing(
  context: Context,
  subject: Subject,
  outgoing: readonly string[],
  { areReplicas = false } = {},
): Promise<void> {
  const { history } = await record(context, subject, (ledger, now) => {
    const replacing = beforeReplacing(ledger, now, outgoing, { areReplicas });
    if (typeof now.history === 'string') return replacing;
    return { ...withHistoryOf(replacing, Object.values(now.volumes), now.history), history: [] };
  });
  const name = nameOf(subject.workload);
  if (typeof history === 'string')
    context.warn(
      'guarded',
      `it is not known whether data was lost (${history}), so releasing any kept volumes will need --accept only-copy`,
    );
  else if (recordsLoss(history))
    context.warn('guarded', `${name} had lost data, so releasing any kept volumes will need --accept only-copy`);
}

/** Records that the data which the user chose is serving. With `endsLosses`, it has replaced the data that had any. */
export async function recordReplaced(context: Context, subject: Subject, { endsLosses = false } = {}): Promise<void> {
  const keepsVolumes = async (): Promise<boolean> =>
    Object.keys((await readLedger(context, placeOf(subject))).volumes).length > 0;
  const failure = await record(context, subject, (ledger, now) =>
    confirmed(endsLosses ? withHistoryOf(ledger, Object.values(now.volumes), []) : ledger, now),
  ).then(
    async ({ reading }) => typeof reading === 'string' && (await keepsVolumes()) && reading,
    // Without this record the kept volumes have no proof, so a failure endangers nothing.
    ({ message }: Error) => message,
  );
  context.signal.throwIfAborted();
  if (failure)
    context.warn(
      'guarded',
      `the identity of the data could not be recorded (${failure}), so releasing kept volumes will need --accept only-copy`,
    );
}

/**
 * Hands the recorded losses of the volumes in service over to the workload's DataPolicy, if it has one. A failure is
 * only a warning: the ledger keeps the losses, and an error would leave a swap unfinished.
 */
export async function returnLosses(context: Context, subject: Subject): Promise<void> {
  const { namespace, workload } = subject;
  try {
    const ledger = await readLedger(context, placeOf(subject));
    const live = ledger.losses.length === 0 ? null : await liveVersionOf(context, namespace, workload);
    if (live === null) return;
    const volumes = Object.values(await volumesInService(context, subject));
    const losses = lossesOn(ledger, volumes, lastingUid(live) ?? '');
    const policy = losses.length === 0 ? null : await readPolicyOf(context.client, namespace, nameOf(workload));
    if (policy === null) return;
    const status = { history: merged(losses, policy.status?.history?.filter(({ lost }) => !lost) ?? []) };
    await context.client.patch({ ...DATA_POLICIES, namespace }, nameOf(policy), 'merge', { status }, 'status');
    await updateLedger(context, placeOf(subject), (latest) => withDelegated(latest, volumes, losses));
  } catch (error) {
    context.harm(
      'lost-data',
      `${nameOf(workload)} had lost data on these volumes, and its DataPolicy could not be told (${(error as Error).message}). Copy the members' files before any of them restarts`,
    );
  }
}
