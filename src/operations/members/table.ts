import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import { ageText } from '../base/text.ts';
import { whyBroken } from './health.ts';
import { mayStop, shownLags } from './may-stop.ts';
import { responds } from './verdicts.ts';

/** Makes a member's text safe for a terminal: one short line without control characters. */
const plain = (text: string): string =>
  [...(text.trim().split('\n')[0] ?? '')]
    .filter((char) => char >= ' ' && !(char >= '\u007f' && char <= '\u009f'))
    .slice(0, MAX_CHARACTERS)
    .join('');

const MAX_CHARACTERS = 240;

type Cell = string | number | boolean | null | undefined;

/**
 * A table column consists of a heading, a function that computes a member's cell, and a flag that keeps the column
 * visible even if all its cells are empty.
 */
type Column = readonly [string, (member: MemberFacts) => Cell, boolean?];

function columnsOf(data: SetDataFacts, now: number, maxLag: number): readonly Column[] {
  const hasLeader = data.verdicts !== true;
  const lags: readonly Column[] = hasLeader
    ? [
        ['LAG RECEIVED', (member) => shownLags(member, data).received, true],
        ['LAG APPLIED', (member) => shownLags(member, data).applied, true],
      ]
    : [[`LAG (${data.unit.toUpperCase()})`, ({ lag }) => lag]];
  const all: readonly Column[] = [
    ['MEMBER', ({ name }) => name, true],
    ['SHARD', ({ shard }) => shard],
    ['ROLE', ({ role }) => role, hasLeader],
    ['TERM', ({ term }) => term, hasLeader],
    ...lags,
    ['VERSION', ({ version }) => version, true],
    ['FORMAT', ({ format }) => format],
    ['VOTERS', ({ voters }) => voters],
    ['HEALTHY', ({ healthy }) => healthy?.value, !hasLeader],
    ['MAY STOP', (member) => mayStop(member, data, maxLag), true],
    ['AGE', ({ at }) => ageText(now - at), true],
  ];
  return all.filter(([, value, always]) => always || data.members.some((member) => value(member) != null));
}

const cellText = (value: Cell): string =>
  value == null ? '?' : typeof value === 'boolean' ? (value ? 'yes' : 'no') : plain(String(value));

/** Formats the members' reports as a text table. An unknown value is shown as `?`. */
export function memberTable(data: SetDataFacts, now: number, maxLag = 0): string {
  const columns = columnsOf(data, now, maxLag);
  const rows = data.members.map((member) => columns.map(([, value]) => cellText(value(member))));
  const table = [columns.map(([heading]) => plain(heading)), ...rows];
  const widths = columns.map((_, column) => Math.max(...table.map((row) => row[column]!.length)));
  const lines = table.map((row) => `  ${row.map((cell, column) => cell.padEnd(widths[column]!)).join('  ')}`.trimEnd());
  const notes = data.members.flatMap((member) => {
    if (member.silent !== undefined) return [`  ${member.name}: ${plain(member.silent)}`];
    const why = responds(member) ? whyBroken(member, data) : null;
    return why === null ? [] : [`  ${plain(why.message)}`];
  });
  return [...lines, ...notes].join('\n');
}
