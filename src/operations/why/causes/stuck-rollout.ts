import { OPT_IN, optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import { cause } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { unreadyFor } from '../../base/facts/pod-facts.ts';
import { revisionRef, revisionText, undoCommand } from '../../base/facts/rollout.ts';
import { heldBack, heldBackText, memberSubject, setFacts } from '../../base/facts/set-facts.ts';
import { isBrokenUpdate, neverReady } from '../../base/facts/stuck.ts';
import { type Fix, fix } from '../../base/finding.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import { ROLLBACK_RISK } from '../fixes.ts';

/** A pod of the new revision never becomes Ready. */
export const stuckRollout = cause({
  id: 'stuck-rollout',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const { blocker, updateRevision, currentRevision } = facts;
    if (blocker?.pod == null || !isBrokenUpdate(facts, world)) return null;
    return {
      severity: 'follows',
      says: reason(
        'RolloutStuck',
        {
          revision: revisionRef(facts, updateRevision, world),
          ordinal: blocker.ordinal,
          pod: blocker.name,
          unreadyMs: unreadyFor(blocker.pod, world),
          held: heldBack(facts),
        },
        (p) =>
          `the rollout to ${revisionText(p.revision)} is stuck: ${p.pod} was updated and has not been Ready for ${ageText(p.unreadyMs)}${heldBackText(p.held)}`,
      ),
      rule: {
        text: 'A rollout goes from the highest ordinal down and waits for each pod. With OrderedReady, neither fixing the template nor rolling back replaces a pod that is not Ready; you must also delete it.',
        source: 'spec.updateStrategy, kubernetes#67250',
      },
      ways: fixesOf(
        set,
        blocker.pod,
        revisionText(revisionRef(facts, currentRevision, world)),
        undoCommand(facts, world),
      ),
      instead: true,
      next: [memberSubject(facts, blocker.name)],
    };
  },
});

function fixesOf(set: StatefulSet, pod: Pod, previous: string, undo: string): Fix[] {
  const { name = '', namespace = '' } = set.metadata;
  const member = pod.metadata.name ?? '';
  const edit = kubectl(namespace, 'edit', 'sts', name);
  if (optInsOf(set).replaceNeverReady && neverReady(pod))
    return [
      fix(
        `roll back to ${previous}; ${member} is then replaced automatically (${OPT_IN.stuckRollout})`,
        undo,
        ROLLBACK_RISK,
      ),
      fix('fix the template', edit),
    ];
  return [
    fix(`roll back to ${previous}, then delete ${member}`, [undo, deletePod(namespace, member)], ROLLBACK_RISK),
    fix(`fix the template, then delete ${member}`, [edit, deletePod(namespace, member)]),
    ...optInFix(set, pod),
  ];
}

/**
 * Suggests the opt-in annotation with which Perdure replaces a stuck pod automatically, so that the user need not
 * delete the pod. The opt-in applies only to pods that have never been Ready.
 */
export function optInFix(set: StatefulSet, pod: Pod): Fix[] {
  const { name = '', namespace = '' } = set.metadata;
  if (optInsOf(set).replaceNeverReady || !neverReady(pod)) return [];
  return [
    fix(
      'on Perdure, have such pods replaced automatically after a fix or a rollback',
      kubectl(namespace, 'annotate', 'sts', name, `${OPT_IN.stuckRollout}=replace-never-ready`),
    ),
  ];
}
