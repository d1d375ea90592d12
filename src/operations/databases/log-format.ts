// How a database labels the lines of its log. `why` quotes errors by these labels, whatever their text.

/** `fatal` ends the server, `severe` a session or a task of the server, and `error` one request, whose details may hold data. */
export type Rank = 'fatal' | 'severe' | 'error' | 'warning' | 'info';

export interface LogEntry {
  /** The database's own label. */
  readonly level: string;
  /** A `detail` adds to the entry before it. */
  readonly rank: Rank | 'detail';
  readonly message: string;
}

export interface LogFormat {
  /** Undefined for a line that the server did not begin. */
  parse(line: string): LogEntry | undefined;
  /** Matches the messages that a healthy server logs at the level of an error, or that only follow from another. */
  readonly routine?: RegExp;
}

const RANKS: Readonly<Record<string, Rank>> = {
  PANIC: 'fatal',
  FATAL: 'fatal',
  CRITICAL: 'fatal',
  ERROR: 'error',
  WARN: 'warning',
  WARNING: 'warning',
};

export const rankOf = (level: string): Rank => RANKS[level.toUpperCase()] ?? 'info';

const LEVELS = 'PANIC|FATAL|CRITICAL|ERROR|WARN(?:ING)?|NOTICE|INFO|DEBUG|TRACE';
const LABELLED = new RegExp(
  `^.{0,60}?(?:\\b(${LEVELS})\\b|\\[(${LEVELS.toLowerCase()})\\])(?: *\\])?:? +(?:==> )?(.*)`,
);

/** Undefined unless the line is a JSON object. */
export function fieldsOf(line: string): Readonly<Record<string, unknown>> | undefined {
  if (!line.startsWith('{')) return undefined;
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}

/** The formats of common logging libraries and start scripts. */
export const COMMON_FORMAT: LogFormat = {
  parse(line) {
    const fields = fieldsOf(line);
    if (fields === undefined) {
      const [, upper, lower, message] = LABELLED.exec(line) ?? [];
      const level = upper ?? lower;
      return level === undefined || message === undefined ? undefined : { level, rank: rankOf(level), message };
    }
    const level = String(fields.level ?? fields['log.level'] ?? '');
    const parts = [fields.msg ?? fields.message, fields.error].filter((each) => typeof each === 'string');
    return { level, rank: rankOf(level), message: parts.join(': ') };
  },
};
