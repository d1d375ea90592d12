import { OPT_IN, optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import { cause } from '../../base/cause.ts';
import { deletePod } from '../../base/commands.ts';
import { revisionLabel, unreadyFor } from '../../base/facts/pod-facts.ts';
import { revisionRef, revisionText } from '../../base/facts/rollout.ts';
import { memberSubject, setFacts } from '../../base/facts/set-facts.ts';
import { isTrapped, neverReady } from '../../base/facts/stuck.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import { optInFix } from './stuck-rollout.ts';

const changeText = ({ rolledBack }: { readonly rolledBack: boolean }): string =>
  rolledBack ? 'the rollout was undone' : 'the template was changed';

/** The template was fixed or rolled back, but the broken pod of the earlier revision stays (kubernetes#67250). */
export const stuckRolloutTrap = cause({
  id: 'stuck-rollout-trap',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const { blocker, namespace, updateRevision, currentRevision } = facts;
    if (blocker?.pod == null || !isTrapped(facts)) return null;
    const revision = revisionRef(facts, updateRevision, world);
    const params = {
      pod: blocker.name,
      podRevision: revisionRef(facts, revisionLabel(blocker.pod), world),
      revision,
      rolledBack: updateRevision === currentRevision,
    };
    if (optInsOf(set).replaceNeverReady && neverReady(blocker.pod)) {
      return {
        severity: 'waits',
        says: reason(
          'ReplacingNeverReadyPod',
          params,
          (p) =>
            `${changeText(p)}; ${p.pod} is still at ${revisionText(p.podRevision)}, has never been Ready, and is about to be replaced`,
        ),
        rule: {
          text: 'With replace-never-ready, a member that blocks a rollout and has never been Ready is deleted and recreated at the intended revision.',
          source: OPT_IN.stuckRollout,
        },
      };
    }
    return {
      severity: 'blocks',
      says: reason(
        'OutdatedPodBlocksRollout',
        { ...params, unreadyMs: unreadyFor(blocker.pod, world) },
        (p) =>
          `${changeText(p)}, but ${p.pod} is still at ${revisionText(p.podRevision)} and has not been Ready for ${ageText(p.unreadyMs)}, so it is never updated to ${revisionText(p.revision)}`,
      ),
      rule: {
        text: 'With OrderedReady, the controller updates pods only while all of them are Ready. A broken pod therefore blocks the update that would replace it.',
        source: 'kubernetes#67250',
      },
      ways: [
        fix(
          `delete ${blocker.name}, so that it is recreated at ${revisionText(revision)} on the same volumes`,
          deletePod(namespace, blocker.name),
        ),
        ...optInFix(set, blocker.pod),
      ],
      instead: true,
      next: [memberSubject(facts, blocker.name)],
    };
  },
});
