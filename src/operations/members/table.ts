import type { SetDataFacts } from '../base/member-facts.ts';
import { ageText } from '../base/text.ts';
import { lagsOf, mayStop } from './may-stop.ts';

const COLUMNS = ['MEMBER', 'ROLE', 'TERM', 'LAG RECEIVED', 'LAG APPLIED', 'VERSION'];
/** Columns that are omitted if no member reports them. */
const WHERE_KNOWN = ['format', 'voters'] as const;

/** Makes a member's text safe for a terminal: one short line without control characters. */
const plain = (text: string): string =>
  [...(text.trim().split('\n')[0] ?? '')]
    .filter((char) => char >= ' ' && !(char >= '\u007f' && char <= '\u009f'))
    .slice(0, MAX_CHARACTERS)
    .join('');

const MAX_CHARACTERS = 120;

/** What the members report; `?` is unknown. */
export function memberTable(data: SetDataFacts, now: number): string {
  const more = WHERE_KNOWN.filter((fact) => data.members.some((member) => member[fact] !== null));
  const columns = [...COLUMNS, ...more.map((fact) => fact.toUpperCase()), 'MAY STOP', 'AGE'];
  const text = (value: string | number | null): string => (value === null ? '?' : plain(String(value)));
  const rows = data.members.map((member) => {
    const lags = lagsOf(member, data);
    const stops = mayStop(member, data);
    const { name, role, term, version, at } = member;
    return [
      name,
      text(role),
      text(term),
      text(lags.received),
      text(lags.applied),
      text(version),
      ...more.map((fact) => text(member[fact])),
      stops === null ? '?' : stops ? 'yes' : 'no',
      ageText(now - at),
    ];
  });
  const table = [columns, ...rows];
  const widths = columns.map((_, column) => Math.max(...table.map((row) => row[column]!.length)));
  const lines = table.map((row) => `  ${row.map((cell, column) => cell.padEnd(widths[column]!)).join('  ')}`.trimEnd());
  const silent = data.members.flatMap(({ name, silent: why }) =>
    why === undefined ? [] : [`  ${name}: ${plain(why)}`],
  );
  return [...lines, ...silent].join('\n');
}
