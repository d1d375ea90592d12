import type { Context } from '../../base/context.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import {
  needsSaving,
  SAVE_TIMEOUT_MS,
  saveCommand,
  sealedUntil,
  sealSecondsFor,
  unlessLossAccepted,
} from '../../custody/clean-stop.ts';
import { Shutdown } from '../../custody/shutdown.ts';
import { containerFor } from '../../members/index.ts';
import { clusterAccess } from '../cluster-access.ts';
import { workloadOf } from '../source.ts';

type FollowStop = (pods: readonly Pod[]) => Promise<void>;

/**
 * Saves what the members of a workload hold only in memory, before all of them stop. Any of them may lead when the
 * volumes are next used, so followers are saved too. They go last, once their leader has stopped taking writes.
 * Returns a function to call with the pods while they stop, which helps a lingering leader to shut down.
 * @throws OperationError if a member cannot be saved, and the user has not accepted that
 */
export async function saveMembers(context: Context, set: StatefulSet): Promise<FollowStop> {
  const { profile } = await workloadOf(context, set);
  if (!(profile?.saveBeforeStop ?? profile?.shutdown) || set.spec.replicas === 0) return async () => {};
  const access = clusterAccess(context, set, profile);
  const [{ members: reports }, session] = [await access.facts(), await access.session()];
  const seconds = sealSecondsFor(session.members.map(({ pod }) => pod));
  const save = async (name: string): Promise<void> => {
    context.report({ kind: 'waiting', reason: `saving the data of ${name}` });
    const peer = session.members.find((each) => each.name === name);
    try {
      if (peer === undefined) return;
      const printed = await session.exec(peer, saveCommand(profile, seconds), { timeoutMs: SAVE_TIMEOUT_MS });
      sealedUntil(printed, seconds, context.clock.now());
    } catch (error) {
      context.signal.throwIfAborted();
      unlessLossAccepted(context, name, error as Error);
    }
  };
  const unsaved = reports.filter((report) => needsSaving(profile, report));
  await Promise.all(unsaved.filter(({ role }) => role === 'leader').map(({ name }) => save(name)));
  await Promise.all(unsaved.filter(({ role }) => role !== 'leader').map(({ name }) => save(name)));
  const shutdowns: Shutdown[] = [];
  for (const peer of session.members) {
    if (!profile.shutdown || !reports.some(({ name, role }) => name === peer.name && role === 'leader')) continue;
    const shutdown = new Shutdown(context, peer.pod, containerFor(set, profile, peer.pod.spec.containers)?.name ?? '');
    const exec = (command: readonly string[], timeoutMs: number) => session.exec(peer, command, { timeoutMs });
    shutdowns.push(await shutdown.prepare(profile.shutdown, exec));
  }
  return async (pods) => {
    for (const shutdown of shutdowns) {
      await shutdown.follow(pods);
      const loss = shutdown.whyLost();
      if (loss !== null) context.warn(loss);
    }
  };
}
