import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { createFailure } from '../../base/facts/creation.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix, keepsData, losesData } from '../../base/finding.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed } from '../../base/text.ts';
import { quotaRejection } from '../admission.ts';

/** A ResourceQuota rejects the next pod or its claim. */
export const quotaExceeded = cause({
  id: 'quota-exceeded',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const failure = createFailure(facts, world);
    const found = failure && quotaRejection(failure.error, subjectOf('StatefulSet', set), failure.member.name);
    if (failure === null || found === null) return null;
    const replicas = facts.members.indexOf(failure.member);
    const scaleDown = kubectl(facts.namespace, 'scale', 'sts', facts.name, `--replicas=${replicas}`);
    const removed = facts.members.slice(replicas).map(({ name }) => name);
    const deletesClaims = set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';
    const data = deletesClaims ? losesData(`the claims of ${listed(removed)}`) : keepsData;
    return { ...found, ways: [...(found.ways ?? []), fix(`scale down to ${replicas}`, scaleDown, data)] };
  },
});
