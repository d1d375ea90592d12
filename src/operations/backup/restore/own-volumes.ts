// A new disk belongs to root. A workload without an effective fsGroup runs only because somebody once gave its volumes
// to its user, so a restore does the same with the new ones.
import { OperationError } from '../../base/context.ts';
import { containerFor } from '../../members/index.ts';
import type { Movers } from '../../movers/mover.ts';
import { VOLUMES } from '../../movers/mover-pod.ts';
import { type Member, rowsOf } from '../../workload/transfer/member.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { firstMember } from '../../workload/workload.ts';
import { withMovers } from './load-volumes.ts';
import { isLockedOutOfDisks } from './reshape.ts';
import { plannedMovers } from './room.ts';
import type { DatabaseRun, Run } from './run.ts';

/** Prints the user, and the first of the given paths that it can neither write to nor create. */
const FIND_UNWRITABLE = `shift
for path; do
  while [ ! -e "\${path:-/}" ]; do path=\${path%/*}; done
  [ -w "\${path:-/}" ] || { printf 'unwritable\\t%s:%s\\t%s\\n' "$(id -u)" "$(id -g)" "$path"; break; }
done`;
const GIVE = 'owner=$2; shift 2; mkdir -p "$@" && chown "$owner" "$@"';
const fixFor = ({ mode }: Run['target']): string =>
  `Add securityContext.fsGroup to the pod template in the backup's manifests.yaml${mode.replacesWorkload ? ', or pass --overwrite to use the present volumes' : ''}`;

async function findUnwritable({ context, target }: DatabaseRun, loader: Member) {
  const { dataPaths } = target.storage;
  if (dataPaths.length === 0) return undefined;
  // If the question fails, the load will show what is wrong.
  const printed = await loader.text(['sh', '-c', FIND_UNWRITABLE, 'sh', 'writable', ...dataPaths]).catch(() => '');
  context.signal.throwIfAborted();
  const [, owner, path] = rowsOf(printed).find(([kind]) => kind === 'unwritable') ?? [];
  return owner === undefined ? undefined : { owner, path };
}

async function give({ target, staging }: DatabaseRun, movers: Movers, member: string, owner: string): Promise<void> {
  const { set, profile, storage } = target;
  const mounts = volumesOf(set, member).flatMap(({ name: volume, persistentVolumeClaim }) =>
    persistentVolumeClaim && storage.writable.includes(volume)
      ? { volume, claim: persistentVolumeClaim.claimName }
      : [],
  );
  const paths = (containerFor(set, profile)?.volumeMounts ?? [])
    .filter(({ name }) => mounts.some(({ volume }) => volume === name))
    .flatMap(({ name, subPath }) => [`${VOLUMES}/${name}`, ...(subPath ? [`${VOLUMES}/${name}/${subPath}`] : [])]);
  if (paths.length === 0) return;
  const mover = await movers.start({ mounts, readOnly: false, placesMember: member !== firstMember(set) });
  await mover.text(['sh', '-c', GIVE, 'sh', 'give', owner, ...paths]);
  // A mover that decides where a volume goes must keep running, so that the others are placed apart from it.
  if (mounts.every(({ claim }) => staging?.surroundings.sites.get(claim)?.isMembersOwn)) await mover.stop(true);
}

/** The members that get new, empty volumes in a restore in place, and no loader. */
function emptyMembers({ target: { set }, staging }: DatabaseRun, loaded: readonly string[]): readonly string[] {
  const { replicas = 1, ordinals } = set.spec;
  if (staging === undefined || loaded.length > 1) return [];
  return Array.from(
    { length: replicas - 1 },
    (_, index) => `${set.metadata.name}-${(ordinals?.start ?? 0) + index + 1}`,
  );
}

interface Loader extends Member {
  /** Deletes the pod, runs `work`, and starts it again. A quota or a volume may allow only one helper at a time. */
  without(work: () => Promise<void>): Promise<void>;
}

/**
 * Makes the new volumes writable for the loader's user, if they are not.
 * @throws OperationError if that is not possible
 */
export async function ownVolumes(run: DatabaseRun, loader: Loader, loaded: readonly string[]): Promise<void> {
  const { context, target } = run;
  // The volumes of an overwriting restore are the user's.
  const found = target.mode.reusesVolumes ? undefined : await findUnwritable(run, loader);
  if (found === undefined) return;
  const { owner, path } = found;
  const refusal = (why: string): OperationError =>
    new OperationError(`user ${owner} cannot write to ${path} on a new volume, and ${why}. ${fixFor(target)}`);
  await loader.without(() =>
    withMovers(run, async (movers) => {
      if (!(await movers.admit())) throw new Error('the namespace admits no pod as root');
      for (const member of [firstMember(target.set), ...emptyMembers(run, loaded)])
        await give(run, movers, member, owner);
    }).catch((error: Error) => {
      context.signal.throwIfAborted();
      throw refusal(`its owner cannot be changed: ${error.message.replace(/\.$/, '')}`);
    }),
  );
  if ((await findUnwritable(run, loader)) !== undefined) throw refusal('a change of its owner did not help');
  if (target.mode.servesClients)
    context.warn(
      'next-step',
      `the new volumes were given to user ${owner}. Those of further members will not be, unless you set securityContext.fsGroup in the pod template`,
    );
}

/** Only a new volume shows who may write to it, so a plan can do no more than warn. */
export async function warnOfRootVolumes(run: Omit<Run, 'journal'>): Promise<void> {
  const { context, target } = run;
  if (target.commands === undefined || !isLockedOutOfDisks(target.set)) return;
  // A refusal of the mover is what the warning reports.
  const admitsRoot = await plannedMovers(run)
    .admit()
    .catch(() => false);
  if (admitsRoot) return;
  context.warn(
    'next-step',
    `if new volumes belong to root, the restore will be refused before it stops anything: the pods have no fsGroup, and the namespace admits no pod as root. ${fixFor(target)}`,
  );
}
