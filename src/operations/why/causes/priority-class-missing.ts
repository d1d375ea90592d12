import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { missingMember } from '../../base/facts/creation.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { listed, namesOf } from '../../base/text.ts';
import { editCommand } from '../fixes.ts';

const BUILT_IN: readonly string[] = ['system-cluster-critical', 'system-node-critical'];

/** The template names a PriorityClass that does not exist. */
export const priorityClassMissing = cause({
  id: 'priority-class-missing',
  kind: 'StatefulSet',
  applies(set, world) {
    const missing = missingMember(setFacts(set, world), world);
    const priorityClass = set.spec.template.spec.priorityClassName ?? '';
    if (missing === null || priorityClass === '' || BUILT_IN.includes(priorityClass) || !world.sees('priorityClasses'))
      return null;
    const existing = namesOf(world.observed.priorityClasses).filter((name) => !BUILT_IN.includes(name));
    if (existing.includes(priorityClass)) return null;
    return {
      severity: 'blocks',
      says: reason(
        'PriorityClassNotFound',
        { pod: missing.name, priorityClass, existing },
        (p) =>
          `pod ${p.pod} cannot be created: PriorityClass ${p.priorityClass} does not exist (the cluster has ${listed(p.existing) || 'only the built-in classes'})`,
      ),
      rule: {
        text: 'A pod is admitted only if its PriorityClass exists.',
        source: 'spec.template.spec.priorityClassName',
      },
      ways: [
        fix('create the PriorityClass', kubectl(undefined, 'create', 'priorityclass', priorityClass, '--value=1000')),
        fix('remove priorityClassName from the template', editCommand(subjectOf('StatefulSet', set))),
      ],
    };
  },
});
