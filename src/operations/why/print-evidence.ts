import { parseTime } from '../../base/time.ts';
import type { Evidence } from '../base/evidence.ts';
import { neutralised } from '../base/quote.ts';
import { sameSubject } from '../base/subject.ts';
import { ageText, detail } from '../base/text.ts';
import type { Paint } from './print.ts';

const INDENT = '    ';

/** Quoted text is never wrapped, so that it can be searched for and copied. */
const quoted = (lines: readonly string[], paint: Paint): readonly string[] =>
  lines.map((line) => `${INDENT}  ${paint.dim('|')} ${line}`.trimEnd());

function withMessage(label: string, message: string, paint: Paint): readonly string[] {
  return message.includes('\n')
    ? [`${INDENT}${label}:`, ...quoted(message.split('\n'), paint)]
    : [`${INDENT}${label}${detail(message)}`];
}

function linesOf(item: Evidence, paint: Paint, now: number | undefined): readonly string[] {
  const when = (time: string): string => (now === undefined ? `at ${time}` : `${ageText(now - parseTime(time))} ago`);
  switch (item.kind) {
    case 'log': {
      const label = `${INDENT}log of ${item.container}${item.previous ? ' (previous run)' : ''}`;
      if (item.lines.length === 0) return [`${label} is empty`];
      const earlier =
        item.earlierErrors.length === 0 ? [] : [...quoted(item.earlierErrors, paint), `${INDENT}  ${paint.dim('…')}`];
      return [`${label}:`, ...earlier, ...quoted(item.lines, paint)];
    }
    case 'termination': {
      const { container, exitCode, reason, message, time } = item;
      const label = `${container} exited with code ${exitCode}${reason === '' ? '' : ` (${reason})`}${time === undefined ? '' : ` ${when(time)}`}`;
      return withMessage(label, message, paint);
    }
    case 'event': {
      const notes = [
        when(item.time),
        ...(item.count > 1 ? [`${item.count} times`] : []),
        ...(item.deletedPod ? ['deleted pod'] : []),
      ];
      return withMessage(`Warning ${item.reason} (${notes.join(', ')})`, item.message, paint);
    }
    case 'status':
      return withMessage(`${item.field}${item.reason === '' ? '' : ` (${item.reason})`}`, item.message, paint);
    case 'unavailable':
      if (item.what === 'pods') return [`${INDENT}${item.message}`];
      return [
        `${INDENT}cannot read ${item.what === 'log' ? `the log of ${item.container}` : 'events'}: ${item.message}`,
      ];
  }
}

/** The evidence, grouped by object; empty if there is none. */
export function printEvidence(evidence: readonly Evidence[], paint: Paint, now: number | undefined): string {
  if (evidence.length === 0) return '';
  const lines = evidence.flatMap((item, index) => {
    const previous = evidence[index - 1]?.subject;
    const heading =
      previous !== undefined && sameSubject(previous, item.subject)
        ? []
        : [`  ${item.subject.kind} ${item.subject.name}`];
    return [...heading, ...linesOf(neutralisedItem(item), paint, now)];
  });
  return [paint.bold('Evidence'), ...lines].join('\n');
}

/**
 * Removes control characters from reasons and condition types, which can hold any text. Messages were already cleaned
 * when they were quoted.
 */
function neutralisedItem(item: Evidence): Evidence {
  if (item.kind === 'status') return { ...item, field: neutralised(item.field), reason: neutralised(item.reason) };
  return item.kind === 'termination' ? { ...item, reason: neutralised(item.reason) } : item;
}
