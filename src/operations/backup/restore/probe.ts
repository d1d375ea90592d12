// Finds out whether the NetworkPolicy of a restore test has any effect.
import { PODS } from '../../../client/resources.ts';
import { type Context, pause } from '../../base/context.ts';
import { shell } from '../../databases/shell/script.ts';
import { MOVER_LABEL } from '../../workload/pods/claims.ts';
import { withMovers } from './load-volumes.ts';
import script from './probe.sh?raw' with { type: 'text' };
import type { Run } from './run.ts';

const PORT = '7391';
/** How long the network plugin is given to apply the NetworkPolicy after a pod's labels change. */
const SETTLE_MS = 10_000;
const RETRY_MS = 300;
/** How many connections in a row must fail to count as blocked. A single failure may be a lost packet. */
const BLOCKED_IN_A_ROW = 2;

export type Enforcement = { readonly is: 'enforced' | 'ignored' } | { readonly is: 'unknown'; readonly why: string };

/** A connection between two pods. The NetworkPolicy forbids this connection while the client pod is confined. */
export interface Link {
  /**
   * Tries to connect, and returns false if the connection is blocked.
   * @throws Error if the attempt could not be made or gave no result
   */
  connects(): Promise<boolean>;
  confine(isConfined: boolean): Promise<void>;
}

/**
 * Tests whether the NetworkPolicy is enforced. It counts as enforced only if the connection works without the policy,
 * fails with the policy, and then works again without it.
 */
export async function tryLink(context: Pick<Context, 'clock' | 'signal'>, link: Link): Promise<Enforcement> {
  const settlesAt = async (wanted: boolean, times = 1): Promise<boolean> => {
    const end = context.clock.monotonic() + SETTLE_MS;
    for (let seen = 0; seen < times; ) {
      seen = (await link.connects()) === wanted ? seen + 1 : 0;
      if (seen > 0) continue;
      if (context.clock.monotonic() > end) return false;
      await pause(context, RETRY_MS);
    }
    return true;
  };
  const noControl = { is: 'unknown', why: 'its probe pods cannot reach each other even without the policy' } as const;
  if (!(await settlesAt(true))) return noControl;
  await link.confine(true);
  if (!(await settlesAt(false, BLOCKED_IN_A_ROW))) return { is: 'ignored' };
  await link.confine(false);
  return (await settlesAt(true)) ? { is: 'enforced' } : noControl;
}

/**
 * Tests the NetworkPolicy by connecting from one helper pod (a mover) to another. The policy allows this connection
 * while both pods have `MOVER_LABEL`. Removing the label from the client pod should therefore block it.
 */
export async function probeEnforcement(run: Run): Promise<Enforcement> {
  const { context, target, journal } = run;
  const { client } = context;
  const pods = { ...PODS, namespace: target.namespace };
  let found: Enforcement | undefined;
  await withMovers(run, async (movers) => {
    const server = await movers.start({ mounts: [], readOnly: true });
    const caller = await movers.start({ mounts: [], readOnly: true });
    const address = await server.address();
    context.report({ kind: 'waiting', reason: 'trying a connection that its NetworkPolicy forbids' });
    // The listener runs until its pod is deleted, so it is not awaited. If it exits early, `tryLink` notices, because
    // connections then fail even without the NetworkPolicy.
    server.run(shell([script], 'listen', address, PORT)).catch(() => {});
    found = await tryLink(context, {
      async connects() {
        const answer = (await caller.text(shell([script], 'connect', address, PORT))).trim();
        if (answer !== 'reached' && answer !== 'blocked') throw new Error('its probe gave no answer');
        return answer === 'reached';
      },
      async confine(isConfined) {
        const labels = { [MOVER_LABEL]: isConfined ? null : journal.state.token };
        await client.patch(pods, caller.name, 'merge', { metadata: { labels } });
      },
    });
  }).catch(({ message }: Error) => {
    context.signal.throwIfAborted();
    found = { is: 'unknown', why: message };
  });
  return found!;
}
