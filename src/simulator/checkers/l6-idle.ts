import { line } from '../observe/journal.ts';
import { isMaterial } from '../run/quiet.ts';
import type { CheckerDefinition } from './checker.ts';

export const L6: CheckerDefinition = {
  id: 'L6',
  title: 'controllers that restart in a settled cluster write nothing',
  create({ evaluated, violated }) {
    let idle = false;
    return {
      on(entry) {
        if (entry.kind === 'phase') idle = entry.what === 'settled';
        if (!idle) return;
        if (entry.kind === 'pass') evaluated();
        if (entry.kind === 'write' && isMaterial(entry.event)) {
          violated(`controllers that restarted in a settled cluster wrote: ${line(entry)}`);
        }
      },
    };
  },
};
