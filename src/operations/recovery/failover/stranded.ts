// Rebuilds a standby that can no longer follow its leader, because it lacks or cannot replay its log. Its old volume is kept.

import { policySpec } from '../../base/data-policy.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import { withKubeletTimeout } from '../../base/kubelet-timeout.ts';
import { beginRebuild, commandOfBegunRebuild } from '../../changes/rebuild.ts';
import { recordsLoss } from '../../custody/losses.ts';
import { restartOf } from '../../databases/day-two.ts';
import { memberNamed, type PlacedMember } from '../../failover/database.ts';
import type { Lock } from '../../failover/lock.ts';
import { ask, type Reach } from '../../failover/observe.ts';
import { mayFollow } from '../../policy/succession/following.ts';
import { nameOf } from '../../workload/objects.ts';
import { stateOf } from '../../workload/pods/stuck.ts';

/** A standby may still get the log from an archive, and then its position advances. */
const STANDSTILL_MS = 30_000;
const LAST_LINES = 20;
const TIMEOUT_MS = 120_000;

interface Sighting {
  readonly position: number;
  readonly since: number;
}

const keepsCrashing = ({ pod }: PlacedMember): boolean => stateOf(pod, []).state === 'failed';

async function logsThatItCannotFollow({ context, database }: Reach, member: PlacedMember): Promise<boolean> {
  const { client, clock } = context;
  const { logRemoved, logForked, cannotReplay } = restartOf(database.profile.name);
  const request = { namespace: database.namespace, pod: member.name, container: member.container?.name ?? '' };
  if (client.logs === undefined) return false;
  const text = await withKubeletTimeout(clock, client.logs({ ...request, tailLines: LAST_LINES })).catch(() => '');
  return (keepsCrashing(member) ? [cannotReplay] : [logRemoved, logForked]).some((pattern) => pattern?.test(text));
}

export class StrandedStandbys {
  #sightings = new Map<string, Sighting>();

  /** Returns whether some standby is not following, and so needs another look soon. */
  async rebuild(reach: Reach, lock: Lock | undefined): Promise<boolean> {
    const { context, database } = reach;
    const { namespace, members, policy } = database;
    const { failover: record, history } = policy.status ?? {};
    const optionsFor = ({ set, name }: PlacedMember) => ({
      namespace,
      name: nameOf(set),
      member: name,
      timeoutMs: TIMEOUT_MS,
    });
    const rebuild = (member: PlacedMember) => beginRebuild(optionsFor(member), context);
    // An operator that was killed in a rebuild has left its lock behind.
    const resumed = lock && members.find((each) => lock.command === commandOfBegunRebuild(optionsFor(each)));
    if (resumed) await rebuild(resumed);
    if (lock !== undefined || record === undefined || recordsLoss(history) || policySpec(policy).paused) return false;
    const isRecorded = (name: string): boolean => record.standbys.some(({ member }) => member === name);
    const outside = members.filter(({ name }) => name !== record.leader && !isRecorded(name));
    const running = outside.filter(({ pod }) => pod !== null && isReady(pod));
    const stranded = [
      ...(await this.#standingStill(reach, running, record.identity)),
      ...outside.filter(keepsCrashing),
    ];
    const leader = memberNamed(database, record.leader);
    for (const member of stranded) {
      const copiesItself = () => mayFollow(context.client, member.set);
      if (leader === undefined || !(await logsThatItCannotFollow(reach, member)) || !(await copiesItself())) continue;
      const report = await ask(reach, leader).ended;
      if (report instanceof Error || report.role !== 'leader' || report.identity !== record.identity) break;
      // A new copy may then fail in the same way, as with a tablespace outside the volume.
      if (report.obstacle !== null) break;
      this.#sightings.delete(member.name);
      await rebuild(member);
      return true;
    }
    return this.#sightings.size > 0;
  }

  /** Those that have been disconnected, at the same position, for some time. */
  async #standingStill(reach: Reach, members: readonly PlacedMember[], identity: string) {
    const now = reach.context.clock.monotonic();
    const sightings = new Map<string, Sighting>();
    for (const member of members) {
      const report = await ask(reach, member).ended;
      if (report instanceof Error || report.role !== 'follower' || report.isStreaming) continue;
      // A standby whose replay is paused or delayed may be kept for the rows that it still has.
      if (report.identity !== identity || report.obstacle !== null) continue;
      const earlier = this.#sightings.get(member.name);
      const { position } = report;
      sightings.set(member.name, earlier?.position === position ? earlier : { position, since: now });
    }
    this.#sightings = sightings;
    return members.filter(({ name }) => now - (sightings.get(name)?.since ?? now) >= STANDSTILL_MS);
  }
}
