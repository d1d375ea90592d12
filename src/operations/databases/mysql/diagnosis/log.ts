import { type LogFormat, rankOf } from '../../log-format.ts';

const LINE = /^\d{4}-[\d-]+[T ][\d :.Z+-]+\[(ERROR|Warning|Warn|Note|System)\] (?:\[MY-\d+\] \[\w+\] )?(.*)/;

export const mysqlLog: LogFormat = {
  parse(line) {
    const [, level, message = ''] = LINE.exec(line) ?? [];
    if (level === undefined) return undefined;
    // The log has only the server's own errors. A client's failed login is a mere warning.
    if (level === 'ERROR') return { level, rank: 'severe', message };
    return { level, rank: message.startsWith('Access denied') ? 'error' : rankOf(level), message };
  },
  routine: /^Aborting|^Aborted connection .*(without authentication|reading communication packets)/,
};
