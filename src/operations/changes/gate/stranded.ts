// Recognizes a follower that cannot catch up, because its source has removed the log that it needs. That happens to one
// that was down before the change, as with a full volume, and no wait helps it.
import { perdure } from '../../base/commands.ts';
import { OperationError } from '../../base/context.ts';
import { withKubeletTimeout } from '../../base/kubelet-timeout.ts';
import { flagFor } from '../../custody/risks.ts';
import { restartOf } from '../../databases/day-two.ts';
import { isDisconnected } from '../../members/health.ts';
import { containerFor } from '../../members/index.ts';
import { type PolicySnapshot, reportOf } from '../../policy/snapshot.ts';
import type { Run } from '../change.ts';

/** A follower may still get the log from an archive, and then its position advances. */
const STANDSTILL_MS = 30_000;
const LAST_LINES = 20;

export class Stranded extends OperationError {}

export class StrandedWatch {
  readonly #run: Run;
  readonly #name: string;
  #last: { readonly applied: number | null; readonly since: number } | undefined;

  constructor(run: Run, name: string) {
    this.#run = run;
    this.#name = name;
  }

  /** @throws Stranded if the member has stood still for a while, and keeps asking for a log that is gone */
  async note(snapshot: PolicySnapshot): Promise<void> {
    const { clock, client } = this.#run.context;
    const { profile, facts } = snapshot;
    const [name, report] = [this.#name, reportOf(this.#name, snapshot)];
    const { logRemoved } = restartOf(profile?.name);
    if (logRemoved === undefined || report?.role !== 'follower' || !isDisconnected(report)) return;
    if (this.#last?.applied !== report.applied) this.#last = { applied: report.applied, since: clock.monotonic() };
    if (clock.monotonic() - this.#last.since < STANDSTILL_MS || client.logs === undefined) return;
    const { namespace } = facts;
    const container = containerFor(facts.set, profile)?.name ?? '';
    const log = client.logs({ namespace, pod: name, container, tailLines: LAST_LINES });
    // Without its log, the member is left to the limit on the wait.
    if (!logRemoved.test(await withKubeletTimeout(clock, log).catch(() => ''))) return;
    throw new Stranded(
      `${name} runs, but cannot catch up: its source has removed the log that it needs. Copy the data again with "${perdure(namespace, 'rebuild', `pod/${name}`)}", and then run this command again. If no other replica confirms the leader's data, check it yourself, and add ${flagFor('replica-data')} to the rebuild`,
    );
  }
}
