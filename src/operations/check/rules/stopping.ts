import type { Container } from '../../base/observed.ts';
import { check, edited, inTemplate } from '../rule.ts';

const GRACE_SOURCE = 'spec.template.spec.terminationGracePeriodSeconds';

/** Less than this no database needs; most images say so where they describe how to stop them. */
const ENOUGH_SECONDS = 60;
const DEFAULT_SECONDS = 30;

/** A database gets as much time to stop as a web server. */
export const graceShort = check({
  id: 'grace-short',
  severity: 'risk',
  summary: 'The termination grace period is too short for a clean shutdown',
  rule: {
    text: 'After the grace the process is killed. A database that was killed has to recover before it serves again; a leader had no time to hand over. 30 s is what pods get that say nothing.',
    source: GRACE_SOURCE,
  },
  finds(asked) {
    const grace = asked.spec.terminationGracePeriodSeconds ?? DEFAULT_SECONDS;
    if (asked.database?.storesData !== true || asked.database.stopsQuickly || grace > DEFAULT_SECONDS || grace === 0)
      return null;
    return {
      says: `${asked.database.name} gets ${grace} s to stop: with much to write it may be killed before it is done`,
      ways: [inTemplate(asked, 'give it time', { terminationGracePeriodSeconds: ENOUGH_SECONDS * 2 })],
    };
  },
});

export const graceZero = check({
  id: 'grace-zero',
  severity: 'warning',
  summary: 'terminationGracePeriodSeconds is 0',
  rule: {
    text: 'With a grace of 0 the name of a pod is free before its process has surely ended: two members of one identity may run at once.',
    source: 'kubernetes.io/docs/tasks/run-application/force-delete-stateful-set-pod',
  },
  finds(asked) {
    if (asked.spec.terminationGracePeriodSeconds !== 0) return null;
    return {
      says: 'its pods are killed without any grace, and replaced before they have surely ended',
      ways: [inTemplate(asked, 'let them end', { terminationGracePeriodSeconds: ENOUGH_SECONDS })],
    };
  },
});

const SHELL = /(^|\/)(ba|da|a|z|k)?sh$/;

/** The script a container runs in a shell; null when it runs a program. */
export function scriptOf({ command = [], args = [] }: Container): string | null {
  const words = [...command, ...args];
  const at = words.findIndex((word) => /^-\w*c$/.test(word));
  return SHELL.test(words[0] ?? '') && at > 0 ? (words[at + 1] ?? null) : null;
}

/** A shell as first process does not pass SIGTERM on. */
export const signalLost = check({
  id: 'signal-lost',
  severity: 'risk',
  summary: 'A shell runs as process 1 and does not forward SIGTERM',
  rule: {
    text: 'The first process of a container gets SIGTERM. A shell does not pass it on to what it has started: that is killed when the grace is over. `exec` puts the program in the place of the shell.',
    source: 'POSIX sh, exec; spec.template.spec.containers[].command',
  },
  finds(asked) {
    const { main } = asked;
    const script = scriptOf(main)?.trim() ?? '';
    // A single command takes the place of the shell by itself, and a hook may stop the program in its own way.
    if (!/[\n;]|&&/.test(script) || /\b(exec|trap)\s/.test(script)) return null;
    // So does the last one in bash since 5.1, when it is a plain command.
    const last =
      script
        .split(/[\n;]|&&/)
        .at(-1)
        ?.trim() ?? '';
    if (/bash$/.test(main.command?.[0] ?? '') && !/[|<>&]|^(fi|done|esac|wait|tail|sleep)\b/.test(last)) return null;
    if (/kill|stop|shutdown|drain|quit/i.test(main.lifecycle?.preStop?.exec?.command?.join(' ') ?? '')) return null;
    return {
      says: `container ${main.name} starts its program from a script without exec: a shell that stays above it does not tell it to stop`,
      ways: [edited(asked, 'write exec before the last command of the script')],
    };
  },
});
