import type { Call } from '../network/network-client.ts';
import type { CheckerDefinition } from './checker.ts';

const WINDOW_MS = 1_000;
/**
 * The limit on attempts at the same request within `WINDOW_MS`. A backoff that starts at 5 ms and doubles makes eight
 * attempts in a second. The limit is well above eight, because watch events may trigger extra attempts.
 */
const MOST_IN_A_WINDOW = 60;

/** Checks that no component retries in a tight loop. Upstream states no such invariant, but its backoffs exist to ensure it. */
export const R1: CheckerDefinition = {
  id: 'R1',
  title: 'no component repeats a request or a failure without backoff',
  create({ evaluated, violated }) {
    const windows = new Map<string, { sinceMs: number; count: number }>();
    const arrived = new WeakSet<Call>();
    return {
      on(entry) {
        let what: string;
        if (entry.kind === 'trouble') what = `${entry.program} failing at ${entry.detail.split(': ')[0]}`;
        else if (entry.kind === 'call') {
          // Ignore requests that the network duplicated.
          if (arrived.has(entry.call)) return;
          arrived.add(entry.call);
          const { program, part, verb, target, name, subresource } = entry.call;
          what = `${program} ${part} ${verb} ${target.resource} ${target.namespace ?? ''}/${name} ${subresource}`;
        } else return;
        const window = windows.get(what);
        if (window === undefined || entry.atMs - window.sinceMs > WINDOW_MS) {
          windows.set(what, { sinceMs: entry.atMs, count: 1 });
          return;
        }
        evaluated();
        if (++window.count === MOST_IN_A_WINDOW) violated(`${what}: ${window.count} times within ${WINDOW_MS} ms`);
      },
    };
  },
};
