import type { PodView } from '../runtime.ts';

/** When and how a container exits by itself. */
export interface End {
  readonly afterMs: number;
  readonly code: number;
}

/**
 * The default run time of a container that exits by itself. It is long enough for clients to see the container running.
 */
const SHORT_MS = 500;
const SLEEP = /\bsleep\s+(infinity|inf|\d+(?:\.\d+)?)([smhd]?)(?![\w.])/g;
const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const FOR_EVER = /\bwhile\s+(true|:|\[ 1 \]|sleep\b)|\btail\s+(-\S+\s+)*-[fF]\b/;
const LOOP_WORD = /\b(?:while|until|for|do|done)\b/g;
const SUCCESS = /\bexit(\s+0)?\s*(;|\n|\}|$)/;
const WAY_OUT = /\b(break|return|exit)\b/;
/** Matches `exit N` as the last command, but not as an `||` error handler. */
const EXIT = /(?:^|&&|[;\n]|-c)\s*exit\s+(\d+)\s*;?\s*$/;
const FALSE = /(?:^|\/|&&|[;\n]|-c)\s*false\s*$/;

/** Removes retry loops, such as `until pg_isready; do sleep 1; done`. The simulation assumes that they never wait. */
function withoutTries(script: string): string {
  const open: { readonly at: number; readonly body: number }[] = [];
  let left = '';
  let from = 0;
  let begun = 0;
  for (const { 0: word, index } of script.matchAll(LOOP_WORD)) {
    if (word === 'do') open.push({ at: begun, body: index });
    else if (word !== 'done') begun = index;
    else {
      const loop = open.pop();
      if (loop === undefined || open.length > 0) continue;
      const body = script.slice(loop.body, index);
      left += script.slice(from, loop.at);
      from = index + word.length;
      if (SUCCESS.test(body)) return left;
      const whole = script.slice(loop.at, from);
      if (!WAY_OUT.test(body) && (whole.startsWith('for') || FOR_EVER.test(whole))) left += whole;
    }
  }
  return left + script.slice(from);
}

/** Infers the run time and exit code from `sleep` and `exit` in a script, defaulting to SHORT_MS and 0. Null if it never exits. */
function endOfScript(text: string): End | null {
  const script = withoutTries(text);
  if (FOR_EVER.test(script)) return null;
  let afterMs = 0;
  for (const [, time = '', unit] of script.matchAll(SLEEP)) {
    if (time.startsWith('inf')) return null;
    afterMs += Number(time) * UNIT_MS[unit || 's']!;
  }
  const code = FALSE.test(script) ? 1 : Number(EXIT.exec(script)?.[1] ?? 0);
  return { afterMs: afterMs || SHORT_MS, code };
}

const PROBES = ['startupProbe', 'readinessProbe', 'livenessProbe'] as const;

/**
 * Infers from an app container's script when the container exits. Returns null if it runs until stopped. Whatever the
 * script says, the container keeps running in these cases:
 * - The pod's restartPolicy is Always.
 * - The pod is not part of a Job, and the container looks like a server: it has ports, probes or stdin.
 * - The pod is not part of a Job, and has simulation annotations (`steered`).
 */
export function endOf(pod: PodView, name: string, steered: boolean): End | null {
  const { containers, restartPolicy = 'Always' } = pod.spec;
  if (restartPolicy === 'Always') return null;
  const container = containers.find((one: { name: string }) => one.name === name);
  if (container === undefined) return null;
  const owners: readonly { kind: string; controller?: boolean }[] = pod.metadata.ownerReferences ?? [];
  const ofJob = owners.some(({ kind, controller }) => kind === 'Job' && controller === true);
  const serves =
    steered ||
    (container.ports?.length ?? 0) > 0 ||
    container.stdin === true ||
    PROBES.some((probe) => container[probe]);
  if (serves && !ofJob) return null;
  return endOfScript([...(container.command ?? []), ...(container.args ?? [])].join(' '));
}
