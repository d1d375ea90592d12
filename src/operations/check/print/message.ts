import { dataText, type Fix } from '../../base/finding.ts';
import { shortName } from '../../base/subject.ts';
import type { CheckFinding } from '../survey.ts';

/** Returns a fix's description. If the fix affects stored data, that effect is appended. */
export const fixLabel = ({ does, data }: Fix): string => (data.kind === 'keeps' ? does : `${does} [${dataText(data)}]`);

/** A finding and its fixes as plain text. */
export function messageOf({ subject, says, ways }: CheckFinding): string {
  const fixes = ways.map((way) => `- ${fixLabel(way)}:\n${way.commands.map((command) => `  ${command}`).join('\n')}`);
  return [`${shortName(subject)}: ${says}`, ...fixes].join('\n');
}
