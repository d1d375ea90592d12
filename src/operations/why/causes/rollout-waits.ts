import { cause } from '../../base/cause.ts';
import { revisionRef, revisionText, rolloutWaitsAt, undoCommand } from '../../base/facts/rollout.ts';
import { memberSubject, setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { counted } from '../../base/text.ts';
import { ROLLBACK_RISK } from '../fixes.ts';

/** A rollout is waiting for an updated pod to become available. Applies only to podManagementPolicy Parallel. */
export const rolloutWaits = cause({
  id: 'rollout-waits',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const at = rolloutWaitsAt(facts, world);
    if (at === null) return null;
    const revision = revisionRef(facts, facts.updateRevision, world);
    return {
      severity: 'follows',
      says: reason(
        'RolloutWaiting',
        { revision, ordinal: at.ordinal, pod: at.name, outdated: facts.outdated.length },
        (p) =>
          `the rollout to ${revisionText(p.revision)} is waiting for ${p.pod} to become available; ${counted(p.outdated, 'pod')} left to update`,
      ),
      rule: {
        text: 'A rollout replaces pods from the highest ordinal down, and waits for each new pod to become available.',
        source: 'spec.updateStrategy.rollingUpdate',
      },
      ways: [
        fix(
          `roll back to ${revisionText(revisionRef(facts, facts.currentRevision, world))}; with Parallel the broken pod is replaced automatically`,
          undoCommand(facts, world),
          ROLLBACK_RISK,
        ),
      ],
      next: [memberSubject(facts, at.name)],
    };
  },
});
