// The edits of the source with which the drill of failovers is built, as [file, from, to].
import { PLANTED } from '../../sequences/planted.mjs';

/** The cluster keeps only its admission guard. `perdure operator` runs the controllers, so each can be killed alone. */
const SEPARATE_OPERATOR = [
  ['src/cluster/data-policies.ts', 'if (loading !== undefined || !needs(object)) return;', 'return;'],
  ['src/cluster/data-policies.ts', 'await policies.start();', ''],
];

export function editsFor(bug) {
  if (bug === undefined) return SEPARATE_OPERATOR;
  if (!Object.hasOwn(PLANTED, bug)) throw new Error(`tests/sequences/planted.mjs has no bug ${bug}`);
  return [...SEPARATE_OPERATOR, ...PLANTED[bug].edits.map(([file, ...rest]) => [`src/operations/${file}`, ...rest])];
}
