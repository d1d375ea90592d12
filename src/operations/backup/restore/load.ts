import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { failedTo } from '../../base/context.ts';
import { create, isMarked, removeHelper } from '../../custody/created.ts';
import type { Replayed } from '../../databases/log-driver.ts';
import { noteShell } from '../../members/lent-shell/with-shell.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { arePlacedJointly } from '../../workload/pods/spread.ts';
import { untilPod } from '../../workload/pods/wait.ts';
import { type Member, memberOf } from '../../workload/transfer/member.ts';
import { withProgress } from '../../workload/transfer/progress.ts';
import { firstMember } from '../../workload/workload.ts';
import { locationsIn, sourceBytesOf } from '../format.ts';
import { createMarkers } from '../proof/markers.ts';
import { adoptPassword } from './adopt-password.ts';
import { loadAccess } from './driver.ts';
import { dataIn, sendFiles } from './input.ts';
import { provideClaim } from './load-volumes.ts';
import { LOADER, loaderPod, loaderPodName, loaderState } from './loader.ts';
import { ownVolumes } from './own-volumes.ts';
import { admittedLoader } from './room.ts';
import type { DatabaseRun, Run } from './run.ts';
import { checkBoundVolumes } from './spare-volumes.ts';
import { loadedMembers, startingAt } from './storage.ts';
import type { Target } from './target.ts';

/**
 * The timeout for starting the loader pod, in which the backup is loaded onto a member's volumes. It allows for an
 * image pull and for the init containers.
 */
const LOADER_MS = 15 * 60_000;

export const loaderOf = ({ context, target }: DatabaseRun): Member =>
  memberOf(context, target.set, target.profile, loaderPodName(target), LOADER);

export const locationsOf = ({ stored, archivedTerm }: DatabaseRun) => ({
  locations: locationsIn(stored.backup),
  owner: stored.backup.status.inventory?.owner ?? '',
  settings: Object.entries({
    ...stored.backup.status.inventory?.settings,
    ...(archivedTerm && { archived_term: archivedTerm }),
  })
    .map((row) => row.join('\t'))
    .join('\n'),
});

/**
 * The value of the placeholder `{host}`: the first member's DNS name, without the cluster domain. It is empty if the
 * StatefulSet has no `serviceName`.
 */
const hostOf = ({ set, namespace }: Target): string =>
  set.spec.serviceName ? `${firstMember(set)}.${set.spec.serviceName}.${namespace}.svc` : '';

export const membersOf = ({ target }: Pick<DatabaseRun, 'target'>): readonly string[] => loadedMembers(target);

async function provideNamed(run: Run, claim: KubeObject): Promise<void> {
  const { name = '' } = claim.metadata;
  await provideClaim(run, claim);
  if (run.target.storage.guessed.includes(name))
    run.context.warn(
      'next-step',
      `the backup does not describe claim ${name}: created with ${claim.spec.resources.requests.storage}`,
    );
}

/** Creates any missing claim that the pod template names. Claims for the database's data are skipped. */
export async function provideOtherClaims(run: Run): Promise<void> {
  const { context, target, journal } = run;
  for (const claim of target.storage.otherClaims) {
    const { name } = claim.metadata;
    const found = await claimIn(context, target.namespace, name);
    if (found === null) await provideNamed(run, claim);
    else if (!target.mode.replacesWorkload && target.peers.length === 0 && !isMarked(found, journal.state.token))
      context.note(`claim ${name} exists, and is used as it is`);
  }
}

/**
 * Returns the database's StatefulSets if they must be scheduled together, for example because of anti-affinity between
 * two sets. The scheduler can apply such a rule only if the loader pods of all sets run at the same time.
 */
const jointSets = ({ cluster = [] }: Run): Run['cluster'] => (arePlacedJointly(cluster) ? cluster : undefined);

/**
 * Whether the loader pods must be spread across nodes like the members. They normally must, because each volume is
 * provisioned where its loader runs. Spreading is not needed in these cases:
 * - Only one member is loaded.
 * - An in-place restore reuses the existing volumes.
 * - An in-place restore creates each new volume where its member already runs.
 */
function placesMembers(run: DatabaseRun): boolean {
  const { target, staging } = run;
  if (membersOf(run).length < 2) return false;
  if (staging === undefined) return !target.mode.reusesVolumes;
  return staging.claims.some(({ metadata }) => !staging.surroundings.sites.get(metadata.name ?? '')?.isMembersOwn);
}

const deleteLoaderPod = (run: DatabaseRun): Promise<void> =>
  removeHelper(run, run.target.namespace, loaderPodName(run.target));

/** Only starting an image shows whether it has a shell. If it has none, the pod is replaced by one that lends it one. */
async function runLoaderPod(run: DatabaseRun, lendsShell: boolean): Promise<void> {
  const { context, target, patienceMs } = run;
  const { namespace } = target;
  const pods = { ...PODS, namespace };
  const name = loaderPodName(target);
  const pod = loaderPod(target, jointSets(run) ?? (placesMembers(run) ? [target.set] : undefined), lendsShell);
  await create(run, pods, await admittedLoader(run, pod, patienceMs), { patienceMs });
  let state: ReturnType<typeof loaderState>;
  await untilPod(context, {
    namespace,
    name,
    isHelper: true,
    withinMs: LOADER_MS,
    patienceMs,
    holds(found) {
      state = loaderState(found);
      return state !== undefined;
    },
  });
  noteShell(context.client, { namespace, pod: name, container: LOADER }, lendsShell);
  if (lendsShell || state === 'running') return;
  await deleteLoaderPod(run);
  await runLoaderPod(run, true);
}

export async function startLoader(run: DatabaseRun, loaded = membersOf(run)): Promise<void> {
  const { context, target } = run;
  for (const claim of target.storage.newClaims) await provideNamed(run, claim);
  await provideOtherClaims(run);
  await runLoaderPod(run, false);
  if (!target.mode.servesClients) await checkBoundVolumes(context, target);
  const without = async (work: () => Promise<void>): Promise<void> => {
    await deleteLoaderPod(run);
    await work();
    await runLoaderPod(run, false);
  };
  await ownVolumes(run, { ...loaderOf(run), without }, loaded);
}

export async function loadData(run: DatabaseRun, members = membersOf(run)): Promise<void> {
  const { context, stored, target } = run;
  const loader = loaderOf(run);
  const failed = failedTo(context, 'the data could not be loaded');
  const values = {
    ...locationsOf(run),
    host: hostOf(target),
    members: members.join('\n'),
    token: run.journal.state.token,
  };
  await target.commands
    .load?.({
      feed: (command) => sendFiles(context, { member: loader, command, values }, [dataIn(stored)]),
      open: () => loadAccess(run, { loader, member: firstMember(target.set), members, values }),
    })
    .catch(failed);
  await createMarkers(loader, stored.backup.status.inventory?.markers ?? []).catch(failed);
}

/** Returns a copy of the run for each member that is loaded. */
const perMember = (run: DatabaseRun): readonly DatabaseRun[] =>
  membersOf(run).map((_, index) =>
    index === 0 ? run : { ...run, target: { ...run.target, ...startingAt(index, run.target.set, run.target.storage) } },
  );

/**
 * Loads every member except the first, one at a time. If the loader pods must be spread across nodes, each keeps
 * running until the last member is loaded, so that the scheduler takes it into account when placing the others.
 */
export async function loadOthers(run: DatabaseRun, recover: (member: DatabaseRun) => Promise<void>): Promise<void> {
  const { target } = run;
  const members = membersOf(run);
  const runs = perMember(run);
  for (const [index, other] of runs.slice(1).entries()) {
    if (!placesMembers(run)) await stopLoader(runs[index]!);
    await startLoader(other, members);
    await loadData(other, members);
    if (run.pieces.length > 0) {
      await applyLog(other);
      if (target.commands.log!.needsRecover) await recover(other);
    }
    await updatePassword(other);
  }
  if (jointSets(run) === undefined) await stopLoaders(run);
}

export const updatePassword = (run: DatabaseRun): Promise<void> => adoptPassword(run, loaderOf(run), locationsOf(run));

export function applyLog(run: DatabaseRun, marker?: string): Promise<Replayed | undefined> {
  const { context, target, stored, pieces, at, standby } = run;
  const loader = loaderOf(run);
  const locations = locationsOf(run);
  return target.commands.log!.apply({
    signal: context.signal,
    report: context.report,
    base: standby?.span ?? stored.backup.status.log!,
    own: standby?.own,
    pauses: standby?.pauses,
    at,
    marker,
    pieces: pieces.map((piece) => ({
      ...piece.backup.status.log!,
      bytes: sourceBytesOf(piece.backup),
      data: () => piece.data(),
    })),
    backup: () => withProgress(context, stored.data()),
    text: (command) => loader.text(command, locations),
    run: (command, values) => loader.run(command, { ...locations, ...values }),
    feedPieces: (command, start, end) =>
      sendFiles(context, { member: loader, command, values: locations }, pieces.slice(start, end).map(dataIn)),
    async feed(command, input) {
      await loader.run(command, locations, { input: withProgress(context, input) });
    },
  });
}

/**
 * Deletes the loader pod. If the data was loaded in the member's own pod, that pod is kept so that the StatefulSet can
 * adopt it.
 */
export async function stopLoader(run: DatabaseRun): Promise<void> {
  if (!run.target.storage.loadsInMember) await deleteLoaderPod(run);
}

export const stopLoaders = (run: DatabaseRun): Promise<unknown> => Promise.all(perMember(run).map(stopLoader));
