import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { conditionWith, podControllersOf, replicaCounts } from '../../base/facts/workloads.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { shortName, subjectOf } from '../../base/subject.ts';
import { counted, detail } from '../../base/text.ts';
import { ROLLBACK_RISK } from '../fixes.ts';

/** A Deployment's rollout is paused, or has exceeded its progress deadline. */
export const deploymentRollout = cause({
  id: 'deployment-rollout',
  kind: 'Deployment',
  applies(deployment, world) {
    const subject = subjectOf('Deployment', deployment);
    const { desired, current, updated } = replicaCounts(subject, deployment);
    const rollout = (verb: string): string => kubectl(subject.namespace, 'rollout', verb, shortName(subject));
    if (deployment.spec.paused === true)
      return {
        severity: updated < Math.max(desired, current) ? 'blocks' : 'note',
        says: reason(
          'DeploymentPaused',
          { desired, updated },
          (p) => `the Deployment is paused, with ${p.updated} of ${counted(p.desired, 'pod')} updated`,
        ),
        rule: { text: 'A paused Deployment does not roll out changes to its template.', source: 'spec.paused' },
        ways: [fix('resume the rollout', rollout('resume'))],
      };
    const progress = conditionWith(deployment, 'Progressing', 'False');
    if (progress === undefined) return null;
    return {
      severity: 'blocks',
      says: reason(
        'RolloutNotProgressing',
        { reason: progress.reason, message: world.quoteInline(progress.message ?? '') },
        (p) => `the rollout is not progressing (${p.reason})${detail(p.message)}`,
      ),
      rule: {
        text: 'A Deployment reports a rollout that makes no progress for progressDeadlineSeconds. It keeps trying, and does not roll back on its own.',
        source: 'spec.progressDeadlineSeconds',
      },
      ways:
        podControllersOf(subject, world).length > 1
          ? [fix('roll back to the previous revision', rollout('undo'), ROLLBACK_RISK)]
          : [],
    };
  },
});
