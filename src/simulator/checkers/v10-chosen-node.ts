import type { CheckerDefinition } from './checker.ts';
import { annotationOf, described } from './facts.ts';

const CHOSEN = 'volume.kubernetes.io/selected-node';

export const V10: CheckerDefinition = {
  id: 'V10',
  title: 'a claim keeps its selected node until the provisioner releases it',
  create({ evaluated, violated }) {
    return {
      on(entry) {
        if (entry.kind !== 'write' || entry.event.type !== 'put') return;
        if (!entry.event.key.startsWith('core/persistentvolumeclaims/')) return;
        const before = entry.event.previous?.value;
        const claim = entry.event.entry.value;
        const chosen = before === undefined ? undefined : annotationOf(before, CHOSEN);
        if (chosen === undefined || before?.metadata.uid !== claim.metadata.uid) return;
        evaluated();
        const now = annotationOf(claim, CHOSEN);
        if (now === chosen) return;
        if (now !== undefined) violated(`${described(claim)} changed its selected node from ${chosen} to ${now}`);
        else if (claim.spec.volumeName !== undefined)
          violated(`${described(claim)} has its volume, but lost its selected node`);
      },
    };
  },
};
