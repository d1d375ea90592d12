import { cause } from '../../base/cause.ts';
import { exitParams, exitText, lastExit } from '../../base/facts/exits.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { neverStarted } from '../../base/facts/start-failures.ts';
import { reason } from '../../base/reason.ts';
import { ageText, counted } from '../../base/text.ts';
import { readLog } from '../fixes.ts';

const STUCK_AFTER_MS = 60_000;

const RULE = {
  text: 'Init containers run in order, and each must exit successfully before the next container starts. One that waits for a peer deadlocks if that peer waits for this pod.',
  source: 'spec.initContainers',
};

type Step = { readonly container: string; readonly step: number; readonly steps: number };

const stepText = ({ container, step, steps }: Step): string =>
  `init container ${container}${steps > 1 ? ` (${step} of ${steps})` : ''}`;

/** An init container fails or does not finish. */
export const initContainer = cause({
  id: 'init-container',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world)) return null;
    const views = containersOf(pod).filter(({ init, spec }) => init && spec.restartPolicy !== 'Always');
    const at = views.findIndex(({ status }) => status !== undefined && !status.ready);
    const { spec, status } = views[at] ?? {};
    if (spec === undefined || status === undefined) return null;
    const step = { container: spec.name, step: at + 1, steps: views.length };
    const exit = lastExit(status);
    const running = status.state?.running;
    if (exit !== null && neverStarted(exit) && running === undefined) return null;
    const ways = [readLog(pod, spec.name, exit !== null && status.state?.waiting !== undefined)];
    if (exit !== null && exit.exitCode !== 0) {
      const says = reason(
        'InitContainerFailed',
        { ...step, exit: exitParams(exit, world), restarts: status.restartCount },
        (p) => `${stepText(p)} fails (${exitText(p.exit)}); ${counted(p.restarts, 'restart')}`,
      );
      return { severity: 'blocks', says, rule: RULE, ways };
    }
    if (running === undefined) return null;
    const runningMs = world.since(running.startedAt);
    return {
      severity: runningMs < STUCK_AFTER_MS ? 'waits' : 'blocks',
      says: reason(
        'InitContainerRunning',
        { ...step, runningMs },
        (p) => `${stepText(p)} is still running after ${ageText(p.runningMs)}`,
      ),
      rule: RULE,
      ways,
    };
  },
});
