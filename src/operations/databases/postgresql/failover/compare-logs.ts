// Tells whether a leader's log is still the one that a standby has replayed.
import { compact } from '../../shell/script.ts';
import type { StandbyDriver } from '../../standby-driver.ts';
import { psql } from '../login.ts';
import logPage from './log-page.sql?raw' with { type: 'text' };

const LOG_PAGE = compact(logPage);

const pageAt = (position: string, timeline: number): readonly string[] =>
  psql(`set jit = off; ${LOG_PAGE.replace('POSITION', position).replace('TIMELINE', String(Number(timeline)))}`);

/**
 * The digests differ until the standby has fetched that page from the leader again. From then on it only shows that the
 * leader has no record where the standby's replay ended.
 */
export const hasDiverged: StandbyDriver['hasDiverged'] = async (leader, standby, { timeline }) => {
  const [position = '', replayed] = (await standby(pageAt('pg_last_wal_replay_lsn()', timeline))).trim().split('|');
  if (!/^\d+$/.test(position)) return false;
  const lsn = `'${(BigInt(position) >> 32n).toString(16)}/${(BigInt(position) & 0xffffffffn).toString(16)}'::pg_lsn`;
  const [, written, beginsRecord] = (await leader(pageAt(lsn, timeline))).trim().split('|');
  return written !== undefined && (written !== replayed || beginsRecord === 'f');
};
