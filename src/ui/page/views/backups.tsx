import type { Backups, SetBackups, SetName } from '../../../operations/index.ts';
import { amountText, durationText } from '../../../report/format.ts';
import { Lanes } from '../../../report/lanes.tsx';
import type { Band, Timeline, Toned } from '../../../report/model.ts';
import { CellText, Table } from '../../../report/parts.tsx';
import type { ClusterName } from '../../protocol.ts';
import { Ago, ageText, Card, Command, counted, Dim, Empty, Notice, SetLink, timeText } from '../parts.tsx';
import { LastTest } from './sets.tsx';

const STATES: Readonly<Record<SetBackups['backups'][number]['state'], Toned>> = {
  verified: { text: 'verified', tone: 'good' },
  untested: { text: 'not tested', tone: 'unknown' },
  failed: { text: 'test failed', tone: 'bad' },
};
const RESULTS: Readonly<Record<SetBackups['restores'][number]['result'], Toned>> = {
  verified: { text: 'verified', tone: 'good' },
  base: { text: 'only the base verified', tone: 'unknown' },
  started: { text: 'started, contents not checked', tone: 'unknown' },
  failed: { text: 'failed', tone: 'bad' },
};
const MARGIN = 0.03;

const seconds = (value: number | undefined): string => (value === undefined ? '' : durationText(value * 1000));

/**
 * Builds the timeline's Coverage track. The time after each backup is split into two bands. The first is the period
 * that its archived log covers, if any. The second is the remaining gap until the next backup, or until now.
 */
function coverage({ backups }: SetBackups, nowMs: number): readonly Band[] {
  return backups
    .filter(({ state }) => state !== 'failed')
    .flatMap(({ holdsUntilMs, logUntilMs = holdsUntilMs }, index, usable): Band[] => {
      const nextMs = usable[index - 1]?.holdsUntilMs;
      const gap: Band =
        nextMs === undefined
          ? { fromMs: logUntilMs, toMs: nowMs, tone: 'warn', label: 'changes since then are not backed up' }
          : { fromMs: logUntilMs, toMs: nextMs, tone: 'unknown', label: 'no log recorded' };
      return [{ fromMs: holdsUntilMs, toMs: logUntilMs, tone: 'good', label: 'log archived' }, gap];
    })
    .filter(({ fromMs, toMs }) => toMs > fromMs);
}

function timelineOf(data: SetBackups): Timeline {
  const { backups, restores } = data;
  const toMs = Date.now();
  const firstMs = Math.min(
    toMs - 60_000,
    ...backups.map((each) => each.holdsUntilMs),
    ...restores.map((each) => each.atMs),
  );
  const tracks = [
    {
      name: 'Backups',
      markers: backups.map(({ name, state, holdsUntilMs }) => ({
        atMs: holdsUntilMs,
        tone: STATES[state].tone,
        label: `${name}: ${STATES[state].text}`,
      })),
    },
    { name: 'Coverage', bands: coverage(data, toMs) },
    {
      name: 'Restores',
      markers: restores.map(({ atMs, backup, test, result }) => ({
        atMs,
        tone: RESULTS[result].tone,
        label: `${test ? 'test' : 'restore'} of ${backup}: ${RESULTS[result].text}`,
      })),
    },
  ];
  return {
    label: 'Backups over time',
    clock: 'wall',
    fromMs: firstMs - (toMs - firstMs) * MARGIN,
    toMs,
    lanes: [],
    tracks,
  };
}

const Schedules = ({ data: { schedules } }: { readonly data: SetBackups }) =>
  schedules.length === 0 ? (
    <Dim>none</Dim>
  ) : (
    <span>
      {schedules.map(({ schedule, suspended }) => `${schedule}${suspended ? ' (suspended)' : ''}`).join(', ')}
    </span>
  );

function Windows({ data: { schedules } }: { readonly data: SetBackups }) {
  const rows = schedules.flatMap(({ name, windows }) => {
    const row = (state: Toned, ...times: number[]) => [
      <CellText cell={state} />,
      ...times.map((each) => timeText(each)),
      name,
    ];
    return windows.flatMap(({ fromMs, toMs }, index) => [
      ...(index > 0 ? [row({ text: 'gap', tone: 'warn' }, windows[index - 1]!.toMs, fromMs)] : []),
      row({ text: 'recoverable', tone: 'good' }, fromMs, toMs),
    ]);
  });
  return rows.length === 0 ? null : (
    <Card title="Recovery windows">
      <Table label="Recovery windows" columns={['State', 'From', 'Until', 'Schedule']} rows={rows.reverse()} />
    </Card>
  );
}

function OfSet({ data }: { readonly data: SetBackups }) {
  const { summary, backups, restores, schedules, commands } = data;
  const errors = schedules.flatMap(({ name, errors: own }) =>
    own.map((error) => (
      <Notice tone="bad">
        BackupSchedule {name}, {error}
      </Notice>
    )),
  );
  if (backups.length + restores.length === 0)
    return (
      <>
        {errors}
        <Empty title="No backup of this StatefulSet is recorded">
          <p>Backups by other tools are not shown. To take one, where STORE is a directory or a bucket:</p>
          <Command text={commands.backup} />
        </Empty>
      </>
    );
  return (
    <>
      {errors}
      <Card title="Backups over time">
        <dl class="facts">
          <div>
            <dt>Backed up until</dt>
            <dd>
              {summary.holdsUntilMs === undefined ? (
                <CellText cell={{ text: 'no usable backup', tone: 'bad' }} />
              ) : (
                <>
                  {timeText(summary.holdsUntilMs)}{' '}
                  <Dim>
                    <Ago atMs={summary.holdsUntilMs} />
                  </Dim>
                </>
              )}
            </dd>
          </div>
          <div>
            <dt>Last proved by a restore test</dt>
            <dd>
              <LastTest summary={summary} />
            </dd>
          </div>
          <div>
            <dt>Schedule</dt>
            <dd>
              <Schedules data={data} />
            </dd>
          </div>
        </dl>
        <Lanes timeline={timelineOf(data)} />
        {commands.test && (
          <p class="hint">These are the records in the cluster; the store is not read. To test the newest backup:</p>
        )}
        {commands.test && <Command text={commands.test} />}
      </Card>
      <Windows data={data} />
      {restores.length > 0 && (
        <Card title="Restores and tests">
          <Table
            label="Restores and tests"
            columns={['Started', 'Kind', 'Result', 'RPO', 'RTO', 'Backup']}
            rows={restores.map(({ atMs, test, result, message, rpoSeconds, rtoSeconds, backup }) => [
              timeText(atMs),
              test ? 'test' : 'restore',
              <>
                <CellText cell={RESULTS[result]} /> {message}
              </>,
              seconds(rpoSeconds),
              seconds(rtoSeconds),
              <span class="name">{backup}</span>,
            ])}
          />
        </Card>
      )}
      <Card title="Backups">
        <Table
          label="Backups"
          columns={['Data until', 'State', 'Log after it', 'Size', 'Consistency', 'Location']}
          rows={backups.map(({ holdsUntilMs, logUntilMs, state, bytes, consistency, path }) => [
            timeText(holdsUntilMs),
            <CellText cell={STATES[state]} />,
            logUntilMs === undefined ? '' : ageText(logUntilMs - holdsUntilMs),
            bytes === undefined ? '' : amountText(bytes),
            consistency,
            <span class="name">{path}</span>,
          ])}
        />
      </Card>
    </>
  );
}

export function BackupsView(props: {
  readonly data: Backups;
  readonly set: SetName | undefined;
  readonly cluster: ClusterName;
}) {
  const { unreadable, sets, more } = props.data;
  if (unreadable !== undefined)
    return (
      <Empty title={`Backup records cannot be read: ${unreadable}`}>
        <p>
          Whether backups exist is unknown. The records need Perdure's CRDs, and permission to list them. To read a
          store instead:
        </p>
        <Command text={`perdure backup list STORE${props.cluster.reach}`} />
      </Empty>
    );
  if (sets.length === 0) return <Empty title="No StatefulSet has volumes or backups" />;
  if (props.set !== undefined) return <OfSet data={sets[0]!} />;
  return (
    <section class="card" aria-label="Backups by StatefulSet">
      <Table
        label="Backups"
        columns={['StatefulSet', 'Backed up until', 'Restore test', 'Backups', 'Schedule']}
        rows={sets.map((each) => [
          <SetLink set={each} tab="backups" />,
          each.summary.holdsUntilMs === undefined ? <Dim>none recorded</Dim> : <Ago atMs={each.summary.holdsUntilMs} />,
          <LastTest summary={each.summary} />,
          each.summary.count,
          <>
            <Schedules data={each} />{' '}
            {each.schedules.some(({ errors }) => errors.length > 0) && (
              <CellText cell={{ text: 'failing', tone: 'bad' }} />
            )}
          </>,
        ])}
      />
      {more > 0 && <p class="hint">{counted(more, 'more StatefulSet')} are not shown. Select a namespace.</p>}
    </section>
  );
}
