import fc from 'fast-check';
import { expect, it } from 'vitest';
import { rfc3339 } from '../../base/time.ts';
import { decideSchedule } from './decide.ts';
import { jobFor } from './job.ts';
import { writeScheduleMetrics } from './metrics.ts';
import { hasOlderSibling } from './scope.ts';

const [START, MINUTE, HOUR] = [Date.parse('2026-01-15T00:30:00Z'), 60_000, 3_600_000];

/** A schedule whose status is stored after each decision. */
function scheduleWith(spec = {}) {
  const metadata = { name: 'db', namespace: 'shop', uid: 'u', creationTimestamp: rfc3339(START), annotations: {} };
  const schedule = {
    metadata,
    spec: { store: 's3://b', backup: { schedule: '0 * * * *' }, ...spec },
    status: undefined,
  };
  const decide = (afterMs, jobs = {}, heldRollout?) => {
    const decision = decideSchedule({ schedule, jobs, heldRollout, now: START + afterMs });
    schedule.status = decision.status;
    return decision;
  };
  const end = (afterMs, task, is, report = {}) => {
    const time = rfc3339(START + afterMs);
    return decide(afterMs, { [task]: { is, startedAt: time, endedAt: time, report } });
  };
  const reason = (type) => schedule.status.conditions.find((each) => each.type === type).reason;
  return { schedule, decide, end, reason, task: (name = 'backup') => schedule.status.tasks[name] };
}

it('accounts for every time of the schedule exactly once, whenever the operator runs', () => {
  const steps = fc.array(
    fc.tuple(fc.integer({ min: 0, max: 5 * HOUR }), fc.constantFrom('running', 'missing', 'succeeded', 'failed')),
  );
  const accounts = fc.property(steps, (all) => {
    const { decide, end, task } = scheduleWith();
    const jobs = new Map();
    let now = 0;
    decide(0);
    for (const [waitMs, is] of [...all, [0, 'succeeded']]) {
      now += waitMs;
      const { active } = task();
      if (active) expect(jobs.get(active.job) ?? active.dueAt).toBe(active.dueAt);
      if (active) jobs.set(active.job, active.dueAt);
      if (is === 'running' || is === 'missing') decide(now, { backup: { is } });
      else end(now, 'backup', is);
    }
    const { succeeded = 0, failed = 0, skipped = 0, active } = task();
    // The first run, and one for each full hour.
    expect(succeeded + failed + skipped + (active ? 1 : 0)).toBe(1 + Math.floor((now + 30 * MINUTE) / HOUR));
    expect(new Set(jobs.values()).size).toBe(jobs.size);
  });
  fc.assert(accounts, { seed: 1 });
});

it('is late by its RPO or after two times, and wakes up for that', () => {
  const { decide, end, reason } = scheduleWith({ objectives: { rpo: '10m' }, log: { schedule: '0 0 1 1 *' } });
  decide(0);
  expect(reason('Current')).toBe('NoBackupYet');
  expect(end(MINUTE, 'backup', 'succeeded').requeueMs).toBe(9 * MINUTE);
  expect(decide(10 * MINUTE).events).toMatchObject([{ type: 'Warning', reason: 'RpoExceeded' }]);

  const plain = scheduleWith();
  plain.decide(0);
  plain.end(MINUTE, 'backup', 'succeeded');
  plain.decide(89 * MINUTE);
  expect([plain.reason('Current'), plain.reason('Verified')]).toEqual(['OnTime', 'NoRestoreTest']);
  plain.decide(90 * MINUTE, { backup: { is: 'running' } });
  expect(plain.reason('Current')).toBe('BackupLate');
});

it('is Ready but not Verified after the test of a live copy', () => {
  const { schedule, decide, end, reason } = scheduleWith({ test: { schedule: '0 0 * * 0' } });
  decide(0, {}, 'revision-2');
  end(MINUTE, 'backup', 'succeeded', { consistency: 'live' });
  end(2 * MINUTE, 'test', 'succeeded', { verified: false });
  const ready = schedule.status.conditions.find(({ type }) => type === 'Ready');
  expect([reason('Verified'), ready.status]).toEqual(['LiveCopy', 'True']);
});

it.each([
  [{ verified: true, rtoSeconds: 30 }, 'TestPassed', 'WithinRto'],
  [{ verified: true, rtoSeconds: 61 }, 'TestPassed', 'RtoExceeded'],
  [{ verified: false, onlyBaseVerified: true }, 'OnlyBaseVerified', 'NotMeasured'],
  [{ verified: false }, 'ContentsUnknown', 'NotMeasured'],
  [{}, 'ContentsUnknown', 'NotMeasured'],
])('backs up and tests once for a held rollout, and believes only the report %j', (report, verified, rto) => {
  const { decide, end, reason, task } = scheduleWith({ test: { schedule: '0 0 * * 0' }, objectives: { rto: '1m' } });
  decide(0, {}, 'revision-2');
  end(MINUTE, 'backup', 'succeeded');
  end(2 * MINUTE, 'test', 'succeeded', report);
  decide(3 * MINUTE, {}, 'revision-2');
  expect([reason('Verified'), reason('RtoMet'), task().active]).toEqual([verified, rto, undefined]);
});

it('takes a backup when the log cannot go on without one', () => {
  const { decide, end, reason, task } = scheduleWith({ log: { schedule: '* * * * *' } });
  decide(0);
  expect(task('log').active).toBeUndefined();
  end(MINUTE, 'backup', 'succeeded');
  end(MINUTE + 1000, 'log', 'failed', { error: 'gap', needsBackup: true });
  expect([reason('Succeeding'), task().active?.job]).toEqual(['RunFailed', expect.stringContaining('db-backup-2-')]);
  end(2 * MINUTE, 'backup', 'succeeded');
  end(3 * MINUTE, 'log', 'failed', { error: 'gap', needsBackup: true });
  expect(task().active).toBeUndefined();
});

it.each([
  ['a run never ends', { log: { is: 'running' } }, false],
  ['the schedule is suspended', {}, true],
])('is late after two times of the log without an RPO, if %s', (_, jobs, suspend) => {
  const { schedule, decide, end, reason } = scheduleWith({ log: { schedule: '*/3 * * * *' } });
  decide(0);
  // The log is not late for the time that the first backup took.
  end(20 * MINUTE, 'backup', 'succeeded');
  end(22 * MINUTE, 'log', 'succeeded');
  schedule.spec.suspend = suspend;
  decide(26 * MINUTE, jobs);
  expect(reason('Current')).toBe('OnTime');
  expect(decide(27 * MINUTE, jobs).events).toMatchObject([{ type: 'Warning', reason: 'LogLate' }]);
  expect([reason('Current'), reason('Ready')]).toEqual(['LogLate', 'LogLate']);
});

it('gives a log that is added later two times for its first run', () => {
  const { schedule, decide, end, reason } = scheduleWith();
  decide(0);
  end(MINUTE, 'backup', 'succeeded');
  schedule.spec.log = { schedule: '*/3 * * * *' };
  const reasons = [20, 23, 24].map(
    (minute) => decide(minute * MINUTE, { log: { is: 'running' } }) && reason('Current'),
  );
  expect(reasons).toEqual(['OnTime', 'OnTime', 'LogLate']);
});

it('shows the windows that its latest run found', () => {
  const { schedule, decide, end } = scheduleWith();
  const windows = [1, 3].map((at) => ({ from: rfc3339(at * 1000), until: rfc3339((at + 1) * 1000) }));
  decide(0);
  expect(end(MINUTE, 'backup', 'succeeded', { windows }).status.windows).toEqual(windows);
  const samples = [];
  let family = '';
  const sample = ({ window = '' }, value) => samples.push(`${family} ${window} ${value}`);
  writeScheduleMetrics({ family: (name) => (family = name), sample }, [schedule]);
  expect(samples).toContain('perdure_backup_window_start_time_seconds 0 3');
  expect(samples).toContain('perdure_backup_window_gaps  1');
  decide(HOUR);
  expect(end(HOUR + MINUTE, 'backup', 'failed', { error: 'gap', needsBackup: true }).status.windows).toBeUndefined();
});

it.each([
  [{ backup: { schedule: 'daily' } }],
  [{ backup: { schedule: '0 0 31 2 *' } }],
  [{ timeZone: 'Mars/Base' }],
])('starts nothing with %j', (spec) => {
  const { decide, reason, schedule } = scheduleWith(spec);
  decide(0);
  expect([reason('Current'), schedule.status.tasks]).toEqual(['InvalidSpec', undefined]);
});

it("keeps the user's text an argument", () => {
  const { schedule } = scheduleWith({ store: '--log $(HOME)' });
  const { command } = jobFor(schedule, 'backup', { job: 'j', dueAt: 't' }, 'image').spec.template.spec.containers[0];
  expect(command.slice(-3)).toEqual(['--', 'sts/db', '--log $$(HOME)']);
});

it('leaves the backups without an owner to the oldest schedule of a target and store', () => {
  const created = (name: string, creationTimestamp: string, spec = {}) => ({
    ...scheduleWith({ target: { statefulSet: 'db' }, ...spec }).schedule,
    metadata: { name, creationTimestamp },
  });
  const all = [created('nightly', '2025'), created('hourly', '2026'), created('far', '2027', { store: 's3://far' })];
  const flags = all.map((each) =>
    jobFor(
      each,
      'backup',
      { job: 'j', dueAt: 't' },
      'image',
      undefined,
      undefined,
      hasOlderSibling(each, all),
    ).spec.template.spec.containers[0].command.filter((word) => /owne[rd]/.test(word)),
  );
  expect(flags).toEqual([
    ['--owner=schedule/nightly'],
    ['--owner=schedule/hourly', '--keep-unowned'],
    ['--owner=schedule/far'],
  ]);
});

it('never lets retention delete the backup that a test reads', () => {
  const { decide, end, schedule, task } = scheduleWith({ retention: { count: 1 }, test: { schedule: '10 * * * *' } });
  decide(0);
  end(MINUTE, 'backup', 'succeeded');
  decide(30 * MINUTE);
  decide(40 * MINUTE, { backup: { is: 'running' } });
  expect(task('test').active).toBeUndefined();
  end(91 * MINUTE, 'backup', 'succeeded');
  const { command } = jobFor(schedule, 'backup', task().active, 'image').spec.template.spec.containers[0];
  expect(command).toContain(`--keep-since=${task('test').active.dueAt}`);
});

it('reports a change that holds retention, and passes on its acceptance', () => {
  const { decide, end, schedule, task } = scheduleWith({ retention: { count: 1, acceptChanges: ['db-1'] } });
  decide(0);
  const { command } = jobFor(schedule, 'backup', task().active, 'image').spec.template.spec.containers[0];
  expect(command).toContain('--accept-change=db-1');
  end(MINUTE, 'backup', 'succeeded', { retentionWarning: 'it shrank' });
  expect(schedule.status.lastBackup.retentionWarning).toBe('it shrank');
});

it('is not succeeding while the latest run has found a harm, and passes accepted risks to its Jobs', () => {
  const { decide, end, reason, schedule, task } = scheduleWith({ accept: ['partial-backup'] });
  decide(0);
  const { command } = jobFor(schedule, 'backup', task().active, 'image').spec.template.spec.containers[0];
  expect(command).toContain('--accept=partial-backup');
  end(MINUTE, 'backup', 'succeeded', { harm: 'it has no messages' });
  expect(reason('Succeeding')).toBe('HarmFound');
  decide(HOUR);
  end(HOUR + MINUTE, 'backup', 'succeeded');
  expect(reason('Succeeding')).not.toBe('HarmFound');
});

/** A schedule that is a month old, with a new backup that has passed its test. */
function verifiedSchedule() {
  const all = scheduleWith({ test: { schedule: '0 0 * * 0' }, objectives: { rpo: '1h', rto: '1m' } });
  const { schedule, decide, end } = all;
  Object.assign(schedule.metadata, { generation: 1, creationTimestamp: rfc3339(START - 720 * HOUR) });
  decide(0, {}, 'revision-2');
  end(MINUTE, 'backup', 'succeeded');
  end(2 * MINUTE, 'test', 'succeeded', { verified: true, rtoSeconds: 1 });
  const edit = (change) => {
    Object.assign(schedule.spec, change);
    schedule.metadata.generation++;
  };
  const met = () => schedule.status.conditions.filter(({ status }) => status === 'True').map(({ type }) => type);
  return { ...all, edit, met };
}
const ALL_MET = ['Current', 'Succeeding', 'Verified', 'RtoMet', 'Ready'];

it.each([
  { store: 's3://c' },
  { storeClaim: 'c' },
  { target: { statefulSet: 'c' } },
  { target: { selector: 'a=b' } },
])('starts over after the edit %j', (change) => {
  const { decide, end, edit, met } = verifiedSchedule();
  edit(change);
  const { status } = decide(3 * MINUTE);
  expect(met()).toEqual(['Reconciling']);
  expect(decide(4 * MINUTE).status).toEqual(status);
  end(5 * MINUTE, 'backup', 'succeeded');
  end(6 * MINUTE, 'test', 'succeeded', { verified: true, rtoSeconds: 1 });
  expect(met()).toEqual(ALL_MET);
});

it('keeps its results after an edit that names the same target and store', () => {
  const { decide, edit, met } = verifiedSchedule();
  edit({ target: { statefulSet: 'db' }, store: 's3://b/', timeout: '1h' });
  decide(3 * MINUTE);
  expect(met()).toEqual(ALL_MET);
});

it.each([
  ['backup', 'succeeded'],
  ['backup', 'failed'],
  ['test', 'succeeded'],
])('ignores a %s that was active during the edit and %s', (name, is) => {
  const { decide, end, edit, met, task } = verifiedSchedule();
  decide(72 * HOUR);
  const { job } = task(name).active;
  edit({ store: 's3://c' });
  decide(72 * HOUR, { [name]: { is: 'running' } });
  end(72 * HOUR + MINUTE, name, is, { verified: true });
  expect(met()).toEqual(['Reconciling']);
  expect(task().active.job).not.toBe(job);
});

it("keeps an earlier release's results, unless the spec was edited since", () => {
  const { schedule, decide, edit, met } = verifiedSchedule();
  delete schedule.status.handled;
  decide(3 * MINUTE);
  expect(met()).toEqual(ALL_MET);
  delete schedule.status.handled;
  edit({ store: 's3://c' });
  decide(4 * MINUTE);
  expect(met()).toEqual(['Reconciling']);
});

it.each(['succeeded', 'failed'])('tests a requested backup once the shipping of its log has %s', (result) => {
  const { schedule, decide, end, task } = scheduleWith({
    log: { schedule: '0 * * * *' },
    test: { schedule: '0 4 * * 0' },
  });
  const active = () => ['backup', 'log', 'test'].filter((name) => task(name).active);
  schedule.metadata.annotations['perdure.dev/run-now'] = '1';
  decide(0);
  end(MINUTE, 'backup', 'succeeded');
  expect(active()).toEqual(['log']);
  end(2 * MINUTE, 'log', result);
  expect(active()).toEqual(['test']);
});

it('is not Ready while a Job gets no pod, and recovers with it', () => {
  const { decide, end, reason } = scheduleWith();
  decide(0);
  end(MINUTE, 'backup', 'succeeded');
  decide(30 * MINUTE);
  const podless = { backup: { is: 'running', podlessSince: rfc3339(START + 30 * MINUTE) } };
  decide(30.5 * MINUTE, podless);
  expect(reason('Ready')).toBe('OnTime');
  decide(31 * MINUTE, podless);
  expect(['Succeeding', 'Stalled'].map(reason)).toEqual(['PodNotCreated', 'PodNotCreated']);
  decide(32 * MINUTE, { backup: { is: 'running' } });
  expect(reason('Ready')).toBe('OnTime');
});

it.each([
  ['is new', 2, {}, 'StatefulSetReinstalled'],
  ['was kept', 0, {}, 'OnTime'],
  ['was moved', 2, { 'perdure.dev/former-uids': 'a' }, 'OnTime'],
])('judges the backup of a recreated StatefulSet whose claim %s', (_, minutes, annotations, expected) => {
  const { schedule, decide, end } = scheduleWith();
  decide(0);
  end(MINUTE, 'backup', 'succeeded');
  const dataClaim = { metadata: { creationTimestamp: rfc3339(START + minutes * MINUTE), annotations } };
  const { status } = decideSchedule({ schedule, jobs: {}, dataClaim, now: START + 3 * MINUTE });
  expect(status.conditions.find(({ type }) => type === 'Ready').reason).toBe(expected);
});

it('is not current if the claim of a recreated StatefulSet cannot be read', () => {
  const { schedule, decide, end } = scheduleWith();
  decide(0);
  end(MINUTE, 'backup', 'succeeded');
  const { status } = decideSchedule({ schedule, jobs: {}, dataClaim: 'unreadable', now: START + 3 * MINUTE });
  expect(status.conditions[0]).toMatchObject({ type: 'Current', status: 'Unknown' });
});

it('says that it is suspended', () => {
  const { schedule, decide, end } = scheduleWith();
  decide(0);
  schedule.spec.suspend = true;
  const { status } = end(MINUTE, 'backup', 'succeeded');
  expect(status.conditions.find(({ type }) => type === 'Ready').message).toContain('suspended');
});

const heldUp = (kind) => ({ is: 'running', holdUp: { kind, why: 'of the cause' } });

it.each([
  ['has no running pod', heldUp('NotRunning'), {}, [5, 5]],
  ['may wait longer for one', heldUp('NotRunning'), { pendingTimeout: '8m' }, [8, 8]],
  ['cannot be created', { ...heldUp('NotRunning'), is: 'unknown' }, {}, [5, 5]],
  ['is silent, for longer each time', heldUp('Silent'), {}, [3, 6]],
])('replaces a backup that %s', (_, backup, spec, waits) => {
  const { schedule, decide, end, task } = scheduleWith(spec);
  decide(0);
  end(MINUTE, 'backup', 'succeeded');
  let now = 30 * MINUTE;
  decide(now);
  for (const minutes of waits) {
    const { job } = task().active;
    decide(now, { backup });
    now += minutes * MINUTE;
    expect(decide(now - 1000, { backup }).abandoned).toEqual([]);
    expect(decide(now, { backup }).abandoned).toEqual([job]);
    expect(task().active.job).not.toBe(job);
  }
  expect(schedule.status.conditions[1]).toMatchObject({
    status: 'False',
    message: expect.stringContaining('of the cause'),
  });
});

it('lets the first backup be silent, and a later one for twice as long as the last took', () => {
  const { decide } = scheduleWith();
  const replaced = (...hours) =>
    hours.map((hour) => decide(hour * HOUR, { backup: heldUp('Silent') }).abandoned.length);
  expect(replaced(0, 0, 2)).toEqual([0, 0, 0]);
  decide(2 * HOUR, {
    backup: { is: 'succeeded', startedAt: rfc3339(START), endedAt: rfc3339(START + 2 * HOUR), report: {} },
  });
  expect(replaced(2, 5.9, 6)).toEqual([0, 0, 1]);
});

it('has no true condition once its evidence is old, even from a node whose clock is ahead', () => {
  const { decide, end, met, edit } = verifiedSchedule();
  decide(HOUR);
  end(HOUR + MINUTE, 'backup', 'succeeded', { holdsUntil: '2030-01-01T00:00:00Z' });
  edit({ suspend: true });
  decide(15 * 24 * HOUR);
  expect(met()).toEqual(['Stalled']);
});

it('starts after its own delay, and wakes up for that', () => {
  const { schedule, decide, end } = scheduleWith();
  decide(0);
  end(MINUTE, 'backup', 'succeeded');
  const at = (ms) => decideSchedule({ schedule, jobs: {}, spread: 0.5, now: START + 30 * MINUTE + ms });
  expect([at(0).status.tasks.backup.active, at(0).requeueMs]).toEqual([undefined, 15_000]);
  expect(at(15_000).status.tasks.backup.active.dueAt).toBe(rfc3339(START + 30 * MINUTE));
});

it('is not verified by the test of another major version, and asks for a new one', () => {
  const { schedule, decide, end, reason, task } = scheduleWith({ test: { schedule: '0 4 * * 0' } });
  schedule.metadata.annotations['perdure.dev/run-now'] = 'first';
  decide(0);
  end(MINUTE, 'backup', 'succeeded', { format: '16' });
  end(2 * MINUTE, 'test', 'succeeded', { verified: true });
  const backUp = (hours, format) => {
    decide(hours * HOUR);
    end(hours * HOUR + MINUTE, 'backup', 'succeeded', { format });
    return [reason('Verified'), task('test').active !== undefined];
  };
  expect(backUp(1, '16')).toEqual(['TestPassed', false]);
  expect(backUp(2, '17')).toEqual(['NoTestYet', true]);
});

it('ships the log every minute while a run has seen a standby, and at its own times afterwards', () => {
  const { decide, end, task } = scheduleWith({ backup: { schedule: '0 2 * * *' }, log: { schedule: '*/10 * * * *' } });
  const standbyUntil = rfc3339(START + 3.5 * MINUTE);
  decide(0);
  end(0, 'backup', 'succeeded', { standbyUntil });
  const runs = Array.from({ length: 20 }, (_, index) => index + 1).filter((minutes) => {
    decide(minutes * MINUTE);
    return task('log').active && end(minutes * MINUTE, 'log', 'succeeded', { standbyUntil });
  });
  expect(runs).toEqual([1, 2, 3, 10, 20]);
});

it('ships only the log while it is suspended, and only as long as there is a standby', () => {
  const { decide, end, task, schedule } = scheduleWith({
    backup: { schedule: '*/2 * * * *' },
    log: { schedule: '*/10 * * * *' },
  });
  const standbyUntil = rfc3339(START + 3.5 * MINUTE);
  decide(0);
  end(0, 'backup', 'succeeded', { standbyUntil });
  schedule.spec.suspend = true;
  const runs = Array.from({ length: 20 }, (_, index) => index + 1).filter((minutes) => {
    decide(minutes * MINUTE);
    expect(task('backup').active).toBeUndefined();
    return task('log').active && end(minutes * MINUTE, 'log', 'succeeded', { standbyUntil });
  });
  expect(runs).toEqual([1, 2, 3]);
});
