import { cause } from '../../base/cause.ts';
import { createFailure } from '../../base/facts/creation.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { subjectOf } from '../../base/subject.ts';
import { serviceAccountRejection } from '../admission.ts';

/** The template names a ServiceAccount that does not exist. */
export const serviceAccountMissing = cause({
  id: 'service-account-missing',
  kind: 'StatefulSet',
  applies(set, world) {
    const failure = createFailure(setFacts(set, world), world);
    return failure && serviceAccountRejection(failure.error, subjectOf('StatefulSet', set), failure.member.name);
  },
});
