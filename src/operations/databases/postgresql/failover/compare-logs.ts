// Tells whether a leader's log is still the one that a standby has replayed.
import { compact } from '../../shell/script.ts';
import type { Exec, StandbyDriver } from '../../standby-driver.ts';
import { psql } from '../login.ts';
import logPage from './log-page.sql?raw' with { type: 'text' };

const LOG_PAGE = compact(logPage);

async function readAt(exec: Exec, position: string, timeline: number) {
  const query = LOG_PAGE.replace('POSITION', position).replace('TIMELINE', String(Number(timeline)));
  const [at = '', page, previousSegment, beginsRecord] = (await exec(psql(`set jit = off; ${query}`)))
    .trim()
    .split('|');
  return { at, digests: [page, previousSegment], lacksRecord: beginsRecord === 'f' };
}

/**
 * A standby that has connected may have fetched its last segment from the leader again. A rollback within that segment
 * then shows only if the leader has no record where the standby's replay ended.
 */
export const hasDiverged: StandbyDriver['hasDiverged'] = async (leader, standby, { timeline }) => {
  const replayed = await readAt(standby, 'pg_last_wal_replay_lsn()', timeline);
  const at = BigInt(replayed.at);
  const written = await readAt(
    leader,
    `'${(at >> 32n).toString(16)}/${(at & 0xffffffffn).toString(16)}'::pg_lsn`,
    timeline,
  );
  const differs = (digest: string | undefined, index: number): boolean =>
    !!digest && !!replayed.digests[index] && digest !== replayed.digests[index];
  return written.lacksRecord || written.digests.some(differs);
};
