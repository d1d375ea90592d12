import { cause, type Found } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import type { DataPolicy } from '../../base/data-policy.ts';
import { OVERRIDE_ANNOTATION, overrideOf, withoutOverrideHint } from '../../base/data-policy.ts';
import { stoppedOperator } from '../../base/facts/operator.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, losesData } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { OVERRIDE_RISK } from '../fixes.ts';

const RULE = {
  text: 'A DataPolicy updates or removes one member at a time, and only while all others are healthy and caught up with the leader.',
  source: 'docs/data-policies.md',
};

function unusedOverride({ metadata: { namespace = '', name = '', annotations } }: DataPolicy): Found | null {
  const subject = annotations?.[OVERRIDE_ANNOTATION];
  if (subject === undefined) return null;
  return {
    severity: 'warning',
    says: reason(
      'OverridePending',
      { subject },
      (p) =>
        `its DataPolicy has an unused override for ${p.subject}, whose next update, eviction or removal skips every check`,
    ),
    rule: { ...RULE, text: 'An override stays until it is used, or for 15 minutes.' },
    ways: [fix('withdraw it', kubectl(namespace, 'annotate', 'datapolicy', name, `${OVERRIDE_ANNOTATION}-`))],
  };
}

/**
 * A DataPolicy is blocking or carrying out a rollout or scale-down. The explanation is copied from the DataPolicy's
 * status.
 */
export const heldByPolicy = cause({
  id: 'held-by-policy',
  kind: 'StatefulSet',
  applies(set, world) {
    const policy = policyOf(set, world);
    const status = policy?.status ?? {};
    const { phase, subject } = status;
    const override = overrideOf(status);
    if (phase === undefined || phase === 'Settled') return policy === undefined ? null : unusedOverride(policy);
    // If the operator has stopped, the policy's status is stale. Leave the report to the `no-operator` cause.
    if (phase !== 'Paused' && stoppedOperator(world) !== undefined) return null;
    const text = withoutOverrideHint(status);
    const params = { ...status.params, phase, ...(subject === undefined ? {} : { subject }) };
    const says = reason(status.reason ?? 'HeldByPolicy', params, (p) =>
      p.phase === 'Held' ? `held by its DataPolicy: ${text}` : text,
    );
    // A policy that was just resumed is waiting for its controller.
    const isPaused = phase === 'Paused' && policy?.spec?.paused === true;
    if (phase !== 'Held') return { severity: isPaused ? 'note' : 'waits', says, rule: RULE };
    if (override === undefined) return { severity: 'blocks', says, rule: RULE };
    const { namespace, name, replicas, condemned } = setFacts(set, world);
    const scaleBack = kubectl(namespace, 'scale', 'sts', name, `--replicas=${replicas + condemned.length}`);
    const undo = condemned.length === 0 ? [] : [fix('take the scale-down back', scaleBack)];
    const effect =
      status.params?.overrideDeletesData === true
        ? losesData(`${subject}, which is deleted with the pod`)
        : OVERRIDE_RISK;
    return { severity: 'blocks', says, rule: RULE, override, ways: [...undo, fix('override once', override, effect)] };
  },
});
