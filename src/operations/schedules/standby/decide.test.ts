import { expect, it } from 'vitest';
import { rfc3339 } from '../../../base/time.ts';
import { decideStandby } from './decide.ts';

const [START, SECOND, MINUTE] = [Date.parse('2026-01-15T00:30:00Z'), 1000, 60_000];
const following = (afterMs = 0) => ({
  phase: 'following',
  copy: { position: { holdsUntil: rfc3339(START + afterMs) } },
});
const succeeded = (report = {}) => ({ is: 'succeeded', report });

/** A Standby whose status is stored after each decision. Its first Job starts at once. */
function standbyWith(spec = {}) {
  const standby = { metadata: { name: 'db', uid: 'u', generation: 1 }, spec, status: undefined };
  function decide(afterMs, facts = {}) {
    standby.status = decideStandby({ standby, now: START + afterMs, ...facts }).status;
    const { status, reason } = standby.status.conditions.find(({ type }) => type === 'Current');
    return { current: `${status} ${reason}`, run: standby.status.run?.number };
  }
  decide(0);
  return { standby, decide };
}

it('stops being current when its data is too old, although no Job has failed', () => {
  const { decide } = standbyWith();
  const record = following();
  expect(decide(5 * SECOND, { record, job: succeeded() }).current).toBe('True Following');
  expect(decide(5 * MINUTE, { record }).current).toBe('True Following');
  expect(decide(5 * MINUTE + SECOND, { record, job: { is: 'running' } }).current).toBe('False DataTooOld');
});

it.each([
  ['an unreadable record', {}, 'Unknown NoData'],
  ['an obstacle', { record: { ...following(), obstacle: { reason: 'LogGap' } } }, 'False LogGap'],
  ['a failed Job', { record: following(), job: { is: 'failed', report: {} } }, 'False RunFailed'],
  ['data from the future', { record: following(10 * MINUTE) }, 'False ClocksDisagree'],
  ['a promotion', { record: { ...following(), phase: 'promoting' } }, 'False Promoting'],
  ['a cut-over that another cluster has overtaken', { record: { phase: 'stopping' } }, 'False Stopping'],
  ['a cut-over', { record: { phase: 'leaving' } }, 'False CuttingOver'],
])('is not current with %s', (_, facts, current) => {
  expect(standbyWith().decide(5 * SECOND, { job: succeeded(), ...facts }).current).toBe(current);
});

it('runs every minute, and only every ten while the database leads here', () => {
  const { decide } = standbyWith();
  expect(decide(59 * SECOND, { record: following(), job: succeeded() }).run).toBe(1);
  expect(decide(MINUTE, { record: following() }).run).toBe(2);
  expect(decide(10 * MINUTE, { job: succeeded({ leads: true }) })).toEqual({ current: 'Unknown Leads', run: 2 });
  expect(decide(11 * MINUTE).run).toBe(3);
});

it('is no leader any more once its database is held, or is leaving', () => {
  for (const facts of [{ isHeld: true, record: { phase: 'leading' } }, { record: { phase: 'leaving' } }]) {
    const { standby, decide } = standbyWith();
    decide(SECOND, { job: succeeded({ leads: true }) });
    expect([decide(MINUTE, facts).run, standby.status.role]).toEqual([2, 'Standby']);
  }
});

it('waits longer after a run that failed late, unless its spec is edited', () => {
  const { standby, decide } = standbyWith();
  decide(10 * MINUTE, { job: { is: 'failed', report: {} } });
  expect(decide(39 * MINUTE).run).toBe(1);
  standby.metadata.generation++;
  expect(decide(39 * MINUTE).run).toBe(2);
});

it('replaces a Job that has had no running pod for ten minutes', () => {
  const { standby, decide } = standbyWith();
  const job = { is: 'running', holdUp: { kind: 'NotRunning', why: 'its node is down' } };
  decide(MINUTE, { job });
  expect(decide(11 * MINUTE, { job }).current).toBe('False RunFailed');
  expect(standby.status.error).toContain('its node is down');
});
