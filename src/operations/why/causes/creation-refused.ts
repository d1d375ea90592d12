import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { createFailure } from '../../base/facts/creation.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { explainRejection } from '../admission.ts';

/**
 * The longest StatefulSet name that always works. The revision label, `<name>-<hash of up to 10 characters>`, must fit
 * the 63-character limit for label values.
 */
const MAX_SET_NAME_LENGTH = 52;

/** The API server rejects the next pod for a reason that no other cause covers. */
export const creationRefused = cause({
  id: 'creation-refused',
  kind: 'StatefulSet',
  fallback: true,
  applies(set, world) {
    const facts = setFacts(set, world);
    const failure = createFailure(facts, world);
    if (failure === null) return null;
    const { namespace, name } = facts;
    const pod = failure.member.name;
    if (!/must be no more than 63/.test(failure.error) || name.length <= MAX_SET_NAME_LENGTH)
      return explainRejection(failure.error, subjectOf('StatefulSet', set), pod, world);
    return {
      severity: 'blocks',
      says: reason(
        'StatefulSetNameTooLong',
        { pod, length: name.length },
        (p) =>
          `pod ${p.pod} cannot be created: the StatefulSet's name (${p.length} characters) is too long for a label`,
      ),
      rule: {
        text: `The label controller-revision-hash holds <name>-<hash> and is limited to 63 characters, so the name is limited to ${MAX_SET_NAME_LENGTH}.`,
        source: 'kubernetes#64023',
      },
      ways: [
        fix(
          'delete the StatefulSet, which never had a pod, and recreate it with a shorter name',
          kubectl(namespace, 'delete', 'sts', name),
        ),
      ],
    };
  },
});
