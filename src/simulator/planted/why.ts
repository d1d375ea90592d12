import type { PlantedBug } from './bug.ts';

export const WHY_BUGS: readonly PlantedBug[] = [
  {
    id: 'why-without-last-resort',
    title: '`why` reports nothing when no specific cause applies',
    file: 'src/operations/why/causes/state-differs.ts',
    search: 'if (differences.length === 0) return null;',
    replace: 'if (differences.length >= 0) return null;',
    breaks: 'Y1',
    note: 'needs a change while the controller manager is down for a minute',
  },
  {
    id: 'why-blames-available-pods',
    title: '`why` reports available members as unavailable',
    file: 'src/operations/why/causes/unready-pods.ts',
    search: 'pod === null || isAvailable(pod, facts.minReadySeconds, world.now)',
    replace: 'pod === null',
    breaks: 'Y2',
    note: 'any settled StatefulSet shows it',
  },
];
