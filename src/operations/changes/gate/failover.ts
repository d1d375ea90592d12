// Keeps a restart from racing with a failover. A leader that returns while its manager promotes another member takes
// writes, and loses them when it is demoted.
import { OperationError } from '../../base/context.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { electsLeader } from '../../databases/failover.ts';
import { whySplit } from '../../members/health.ts';
import { allMembers } from '../../policy/sets.ts';
import { leadersOf, type PolicySnapshot, reportOf } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { look } from './view.ts';

/** Longer than the default time that Sentinel or repmgr takes to replace a leader. */
const FAILOVER_MS = 90_000;
/** How long a second leader may take to be demoted. Some replicas lead until a sidecar or Sentinel demotes them. */
const SECOND_LEADER_MS = 30_000;

/** The member has come back as a second leader, and still is one. */
export class SecondLeader extends OperationError {}

/** Whether a failover manager will replace this member if it stops. A quorum needs no help to keep a single leader. */
export function startsFailover(name: string, snapshot: PolicySnapshot): boolean {
  const { data, facts, profile } = snapshot;
  const report = reportOf(name, snapshot);
  if (data === null || data.votes || data.verdicts || data.independent) return false;
  if (report?.role !== 'leader' || allMembers(snapshot).length === 1) return false;
  return report.managed === true || electsLeader(facts.set, profile?.name);
}

/**
 * Call it while a former leader is kept down. Returns the last state of the database, also if no member takes over in
 * time, because service comes first.
 */
export async function untilReplaced(run: Run, name: string): Promise<PolicySnapshot> {
  const { clock } = run.context;
  let snapshot: PolicySnapshot | undefined;
  const deadline = clock.monotonic() + FAILOVER_MS;
  const obstacle = async (): Promise<string | null> => {
    snapshot = (await look(run)).snapshot;
    if (leadersOf(snapshot).some((leader) => leader !== name)) return null;
    if (clock.monotonic() < deadline) return `the failover manager has not replaced ${name} yet`;
    run.context.warn('fallback', `no member has taken over from ${name}, so it starts again without a failover`);
    return null;
  };
  await waitUntil(run, `another member has taken over from ${name}`, obstacle, 2 * FAILOVER_MS);
  return snapshot!;
}

/** Watches the role of a member that has just started. */
export class RoleWatch {
  readonly #run: Run;
  readonly #name: string;
  #hasLed: boolean;
  #hadRival = false;
  #splitAt: number | undefined;

  /** `hasLed` means that the member's present pod was already seen as the leader. */
  constructor(run: Run, name: string, hasLed = false) {
    this.#run = run;
    this.#name = name;
    this.#hasLed = hasLed;
  }

  get hasLed(): boolean {
    return this.#hasLed;
  }

  /** @throws SecondLeader if the member has led beside another for too long */
  note(snapshot: PolicySnapshot): void {
    const { data } = snapshot;
    const now = this.#run.context.clock.monotonic();
    const leads = leadersOf(snapshot).includes(this.#name);
    this.#splitAt = data && whySplit(data) && leads ? (this.#splitAt ?? now) : undefined;
    if (this.#splitAt !== undefined && now - this.#splitAt > SECOND_LEADER_MS)
      throw new SecondLeader(`${this.#name} has started as a second leader`);
    // A leader that has lost its quorum acknowledges no writes.
    if (data === null || data.votes || data.verdicts) return;
    // The two leaders may have overlapped between two queries.
    const isDemoted = this.#hasLed && reportOf(this.#name, snapshot)?.role === 'follower';
    this.#hadRival ||= isDemoted || this.#splitAt !== undefined;
    this.#hasLed ||= leads;
  }

  /**
   * Call it once the member is healthy. A healthy end does not bring back the writes of a demoted leader.
   * @throws OperationError if there were two leaders, and the user has not accepted that
   */
  conclude(): void {
    if (!this.#hadRival) return;
    const loss = `${this.#name} started as a leader while another member led or took over. There is one leader again, but any writes that the other one took meanwhile are lost`;
    if (!accepts(this.#run.options, 'role-reset'))
      throw new OperationError(
        `${loss}. Check the data, and run the command again. If no client writes to a member that has just started, pass ${flagFor('role-reset')}`,
      );
    this.#run.context.warn('accepted', loss);
  }
}
