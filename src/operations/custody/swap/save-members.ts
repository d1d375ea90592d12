import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { containerFor } from '../../members/index.ts';
import { responds } from '../../members/verdicts.ts';
import { clusterAccess } from '../../workload/cluster-access.ts';
import { workloadOf } from '../../workload/database.ts';
import { prepareStop, type StoppingMember, saveMember } from '../clean-stop.ts';

type FollowStop = () => Promise<void>;

/**
 * Saves what the members of a workload hold only in memory, before all of them stop. Any of them may lead when the
 * volumes are next used, so followers are saved too. They go last, once their leader has stopped taking writes.
 *
 * Returns a function to call while the pods stop, and once after they are gone. It helps a lingering leader to shut
 * down, and calls `onLoss` for each leader that may have lost writes.
 * @throws OperationError if a member cannot be saved, and the user has not accepted that
 */
export async function saveMembers(
  context: Context,
  set: StatefulSet,
  onLoss: (loss: string) => void,
): Promise<FollowStop> {
  const { profile } = await workloadOf(context, set);
  if (!(profile?.saveBeforeStop ?? profile?.shutdown) || set.spec.replicas === 0) return async () => {};
  const access = clusterAccess(context, set, profile);
  const first = await access.facts();
  const session = await access.session();
  // A query can wait for a dead node for so long that its member is back, and has taken writes meanwhile.
  const hasAnswered = (name: string): boolean => responds(first.members.find((each) => each.name === name));
  const { members: reports } = session.members.every(({ name }) => hasAnswered(name)) ? first : await access.facts();
  const among = session.members.map(({ pod }) => pod);
  const members = session.members.flatMap((peer): StoppingMember[] => {
    const report = reports.find(({ name }) => name === peer.name);
    const container = containerFor(set, profile, peer.pod.spec.containers)?.name ?? '';
    const exec: StoppingMember['exec'] = (command, timeoutMs) => session.exec(peer, command, { timeoutMs });
    return report ? [{ pod: peer.pod, container, profile, report, among, exec }] : [];
  });
  const leaders = members.filter(({ report }) => report.role === 'leader');
  const prepared = await Promise.all(leaders.map((each) => prepareStop(context, each)));
  await Promise.all(members.filter((each) => !leaders.includes(each)).map((each) => saveMember(context, each)));
  const stops = new Set(prepared.filter((stop) => stop !== undefined));
  await Promise.all([...stops].map((stop) => stop.saveIfOutdated()));
  return async () => {
    for (const stop of stops) {
      if (!(await stop.follow())) continue;
      stops.delete(stop);
      if (stop.loss !== null) onLoss(stop.loss);
    }
  };
}
