import type { KubeObject } from '../../schema/object.ts';
import { hasFailureAnnotation } from '../operations/template.ts';
import { livingSets, membersOf, shortcomings } from './at-rest.ts';
import type { CheckerDefinition } from './checker.ts';
import { annotationOf, described, OPT_IN_STUCK } from './facts.ts';

const isBad = (set: KubeObject): boolean => hasFailureAnnotation(set.spec.template);

export const L2: CheckerDefinition = {
  id: 'L2',
  title: 'a good template rolls out after a bad one, automatically if the StatefulSet opts in',
  create(context) {
    /** UIDs of sets whose template changed from a bad one to a good one. */
    const repaired = new Set<string>();
    return {
      on(entry) {
        if (entry.kind !== 'write' || !entry.event.key.startsWith('apps/statefulsets/')) return;
        const { type, previous, entry: written } = entry.event;
        const before = previous?.value;
        const set = written.value;
        if (type === 'delete' || before === undefined || before.spec === set.spec) return;
        if (isBad(before) && !isBad(set)) repaired.add(set.metadata.uid ?? '');
      },
      settled() {
        for (const set of livingSets(context)) {
          if (!repaired.has(set.metadata.uid ?? '') || isBad(set)) continue;
          context.evaluated();
          const how = annotationOf(set, OPT_IN_STUCK) === undefined ? 'after user intervention' : 'by itself';
          const found = shortcomings(context, set);
          for (const pod of membersOf(context, set)) {
            if (hasFailureAnnotation(pod)) found.push(`${pod.metadata.name} still uses a bad template`);
          }
          if (found.length > 0) {
            context.violated(`${described(set)} should have recovered ${how}, and ${found.join('; ')}`);
          }
        }
      },
    };
  },
};
