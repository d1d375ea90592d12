// Reads what a database says: the logs of its containers, and the errors that it only counts.
import { rfc3339 } from '../../../base/time.ts';
import type { PodLogs } from '../../../client/exec.ts';
import { type Context, pause } from '../../base/context.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { withKubeletTimeout } from '../../base/kubelet-timeout.ts';
import type { Pod } from '../../base/observed.ts';
import type { ErrorGroup, TimedLog } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';
import type { Peer, Session } from '../../databases/driver.ts';
import { runsToRead } from '../evidence.ts';
import { readErrorText } from '../observe.ts';

const WINDOW_SECONDS = 600;
const MAX_LINES = 1000;
const WATCH_MS = 2000;

/** Reads the log of the database's container, and of each run in trouble. A string says why one could not be read. */
export function readTimedLogs(
  { client, clock }: Context,
  pod: Pod,
  database: string | undefined,
  world: World,
): Promise<readonly (TimedLog | string)[]> {
  const { namespace = '', name = '' } = pod.metadata;
  const troubled = runsToRead(pod, world);
  const requests = containersOf(pod).flatMap(({ spec: { name: container }, status }) => {
    const isRunning = status?.state?.running !== undefined;
    const runs = troubled.filter((run) => run.container === container).map(({ previous }) => previous);
    // The run that ended last says the same as the one before it.
    const wanted = status?.state?.terminated && runs.includes(false) ? [false] : runs;
    return [...new Set([...wanted, ...(container === database && isRunning ? [false] : [])])].map((previous) => {
      const hasEnded = previous || !isRunning;
      const request = { namespace, pod: name, container, previous, tailLines: MAX_LINES, timestamps: true };
      // The end of an earlier run matters less once the container works again.
      const isWhole = hasEnded && !status?.ready;
      const text = (client as PodLogs).logs(isWhole ? request : { ...request, sinceSeconds: WINDOW_SECONDS });
      return withKubeletTimeout(clock, text).then(
        (found): TimedLog => ({ pod: name, container, hasEnded, text: found }),
        (error: unknown) => `the log of ${name} (${readErrorText(error, 'pods/log')})`,
      );
    });
  });
  return Promise.all(requests);
}

/** Reads a member's error counts twice, and returns those that rose in between. It waits only if there are any. */
export async function watchErrorCounts(
  context: Context,
  session: Session,
  member: Peer,
  command: readonly string[],
): Promise<readonly ErrorGroup[]> {
  const read = async (): Promise<ReadonlyMap<string, number>> => {
    const text = await session.exec(member, command).catch(() => '');
    return new Map([...text.matchAll(/^(\w+) (\d+)$/gm)].map(([, name = '', count]) => [name, Number(count)]));
  };
  const before = await read();
  if (before.size === 0) return [];
  const first = rfc3339(context.clock.now());
  await pause(context, WATCH_MS);
  return [...(await read())].flatMap(([name, total]): readonly ErrorGroup[] => {
    const count = total - (before.get(name) ?? 0);
    const message = `error replies with the code ${name}, ${total} in all`;
    const last = rfc3339(context.clock.now());
    return count > 0 ? [{ pods: [member.name], level: '', message, count, first, last }] : [];
  });
}
