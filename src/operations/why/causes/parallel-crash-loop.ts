import { cause } from '../../base/cause.ts';
import { patchTemplate } from '../../base/commands.ts';
import { crashed, crashingFollowers } from '../../base/facts/followers.ts';
import { memberSubject, setFacts } from '../../base/facts/set-facts.ts';
import { fix, keepsData, risk } from '../../base/finding.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listedAre, plural } from '../../base/text.ts';
import { canRecreate, recreateSet } from '../day-two.ts';

/** With podManagementPolicy Parallel, followers start before there is a leader, and crash. */
export const parallelCrashLoop = cause({
  id: 'parallel-crash-loop',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const followers = crashingFollowers(facts);
    if (followers.length === 0) return null;
    const { namespace, name } = facts;
    const first = facts.members[0]!;
    const image = set.spec.template.spec.containers[0]!.image ?? 'IMAGE';
    const wait = { name: 'wait-for-leader', image, command: ['sh', '-c', waitScript(set)] };
    return {
      severity: 'blocks',
      says: reason(
        'ParallelStartCrashLoop',
        { pods: followers.map((member) => member.name), first: first.name, firstCrashes: crashed(first) },
        (p) =>
          `${listedAre(p.pods)} crash looping after a parallel start (${p.first} ${p.firstCrashes ? 'is too' : 'is not'}); ${plural(p.pods, 'it', 'they')} may need ${p.first} to be up first`,
      ),
      rule: {
        text: 'With Parallel, all members start at once. If followers must join a leader, the application has to wait for it.',
        source: 'spec.podManagementPolicy',
      },
      ways: [
        fix(
          `add an init container that waits until the name of ${first.name} resolves, which is when it is Ready`,
          patchTemplate(namespace, name, { initContainers: [wait] }),
        ),
        fix(
          'switch to OrderedReady by recreating the StatefulSet without deleting its pods',
          recreateSet(set, { podManagementPolicy: 'OrderedReady' }, world),
          canRecreate(set, world)
            ? keepsData
            : risk('between the last two commands, a member that fails is not replaced'),
        ),
      ],
      next: followers.slice(0, 1).map((member) => memberSubject(facts, member.name)),
    };
  },
});

/**
 * Builds a script that makes the other members wait until the first member's DNS name resolves. That name exists once
 * the first member is Ready.
 */
function waitScript({ metadata, spec }: StatefulSet): string {
  const start = spec.ordinals?.start ?? 0;
  return `[ "\${HOSTNAME##*-}" = ${start} ] || until getent hosts ${metadata.name}-${start}.${spec.serviceName}; do sleep 1; done`;
}
