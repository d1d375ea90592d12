import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { lastExit } from '../../base/facts/exits.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { reason } from '../../base/reason.ts';
import { shortName } from '../../base/subject.ts';
import { counted } from '../../base/text.ts';
import { templateFix } from '../fixes.ts';

/** A container was OOM-killed. */
export const outOfMemory = cause({
  id: 'out-of-memory',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world)) return null;
    const hit = containersOf(pod).find(
      ({ status }) => status !== undefined && lastExit(status)?.reason === 'OOMKilled',
    );
    if (hit?.status === undefined) return null;
    const { spec, status } = hit;
    return {
      severity: status.ready ? 'warning' : 'blocks',
      says: reason(
        'OOMKilled',
        { container: spec.name, limit: spec.resources?.limits?.memory, restarts: status.restartCount },
        (p) =>
          `container ${p.container} was OOMKilled ${p.limit === undefined ? 'without a memory limit, so its node ran out of memory' : `at its memory limit of ${p.limit}`}; ${counted(p.restarts, 'restart')}`,
      ),
      rule: {
        text: 'The kernel kills a process that exceeds its memory limit, without warning. A database then runs crash recovery, which also needs memory.',
        source: 'spec.containers[].resources.limits.memory',
      },
      ways: templateFix(pod, world, 'raise the memory limit', (workload) =>
        kubectl(workload.namespace, 'set', 'resources', shortName(workload), '-c', spec.name, '--limits=memory=MORE'),
      ),
    };
  },
});
