import { livingSets, shortcomings } from './at-rest.ts';
import type { CheckerDefinition } from './checker.ts';
import { described } from './facts.ts';

export const L1: CheckerDefinition = {
  id: 'L1',
  title: 'after faults stop, every StatefulSet reaches its desired pods, claims and status',
  create(context) {
    return {
      settled() {
        for (const set of livingSets(context)) {
          context.evaluated();
          const found = shortcomings(context, set);
          if (found.length > 0) context.violated(`${described(set)} has settled, but ${found.join('; ')}`);
        }
      },
    };
  },
};
