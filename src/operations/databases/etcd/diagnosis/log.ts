import { COMMON_FORMAT, type LogFormat, rankOf } from '../../log-format.ts';

/** The format before 3.5. */
const PLAIN = /^\d{4}-[\d-]+ [\d:.]+ ([CEWNID]) \| (.*)/;
const LEVELS: Readonly<Record<string, string>> = { C: 'critical', E: 'error', W: 'warning' };

export const etcdLog: LogFormat = {
  parse(line) {
    const [, letter, message = ''] = PLAIN.exec(line) ?? [];
    if (letter === undefined) return COMMON_FORMAT.parse(line);
    const level = LEVELS[letter] ?? 'info';
    return { level, rank: rankOf(level), message };
  },
  routine: /^(Running http and grpc server on single port|simple token is not|check file permission)/,
};
