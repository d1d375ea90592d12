import type { LogFormat, Rank } from '../../log-format.ts';

/** The message follows the first label, whatever log_line_prefix is. */
const LINE = /^(?!\t)(?:(?!: {2}).)*?\b([A-Z]{3,9})\d?: {2}(?:[0-9A-Z]{5}: )?(.*)/;
const RANKS: Readonly<Record<string, Rank>> = { PANIC: 'fatal', FATAL: 'severe', ERROR: 'error', WARNING: 'warning' };
/** LOG is also the level of failures that concern only the administrator. */
const FAILURE = /^(could not|cannot|invalid|unrecognized|syntax error)\b|^[a-z ]+ failed\b|terminated by signal/;

export const postgresqlLog: LogFormat = {
  parse(line) {
    const [, level, message = ''] = LINE.exec(line) ?? [];
    if (level === undefined) return undefined;
    if (level === 'DETAIL') return { level, rank: 'detail', message };
    return { level, rank: RANKS[level] ?? (level === 'LOG' && FAILURE.test(message) ? 'warning' : 'info'), message };
  },
  routine: new RegExp(
    [
      'violates [\\w -]+ constraint',
      '^(could not serialize access|deadlock detected|could not obtain lock|current transaction is aborted)',
      '^canceling (autovacuum|statement due to user request)',
      '^terminating .* due to (administrator command|idle-)',
      '^(connection to client lost|could not (receive data from|send data to) client|invalid record length)',
      '^the database system is (starting up|shutting down)',
      '^pg_hba.conf rejects connection for host "[^"]*", user "postgres"',
    ].join('|'),
  ),
};
