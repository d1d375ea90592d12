import type { LogFormat } from '../../log-format.ts';
import { postgresqlLog } from '../../postgresql/diagnosis/log.ts';

/** Patroni logs at the level INFO why a member stays out of an election, although that can leave it without a leader. */
const NO_CANDIDATE = /\bINFO: (My wal position exceeds maximum replication lag|My timeline \d+ is behind .*)/;

export const patroniLog: LogFormat = {
  ...postgresqlLog,
  parse(line) {
    const [, message] = NO_CANDIDATE.exec(line) ?? [];
    return message === undefined ? postgresqlLog.parse(line) : { level: 'INFO', rank: 'fatal', message };
  },
};
