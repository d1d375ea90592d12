import type { ComponentChildren } from 'preact';
import type {
  ClaimInfo,
  History,
  Logs,
  MemberInfo,
  MemberReport,
  Members,
  SetName,
} from '../../../operations/index.ts';
import { amountText, wallParts } from '../../../report/format.ts';
import { StateKey } from '../../../report/lanes.tsx';
import type { Toned } from '../../../report/model.ts';
import { CellText, Table } from '../../../report/parts.tsx';
import { currentParameters, hrefWith, setPath, whyPath } from '../address.ts';
import { Ago, Card, Choices, counted, Dim, Empty, FillBar, Notice, sentence, Unknown } from '../parts.tsx';
import { HistoryCard, NotesCard } from './history.tsx';

const QUERYING: Readonly<Record<Members['querying'], string>> = {
  yes: 'While this StatefulSet is open, perdure ui queries its members every 5 s, through exec or the pod proxy.',
  disabled: 'Members are not queried, because perdure ui runs with --no-exec.',
  'no-profile': 'Roles and lag are unknown, because no database profile matches this StatefulSet.',
  'needs-secret': 'Members are not queried: their password is in a Secret, and perdure ui reads no Secrets.',
};

/** Tells the user where the roles and replication lag come from, and whether this page queries the members. */
export const MemberSource = ({ data: { querying, source, queryError, profile } }: { readonly data: Members }) => (
  <p class="hint">
    {profile && `Profile: ${profile}. `}
    {QUERYING[querying]} {queryError && `They do not answer: ${sentence(queryError)} `}
    {source === 'policy' && 'Roles and lag are as the DataPolicy last recorded them, which can be a minute late.'}
  </p>
);

export function CanFailOver({ data: { failover } }: { readonly data: Members }) {
  if (failover === undefined) return null;
  const { isPossible, why } = failover;
  const known: Toned = isPossible
    ? { text: 'Can fail over', tone: 'good' }
    : { text: 'Cannot fail over', tone: 'warn' };
  const { text, tone }: Toned = isPossible === undefined ? { text: 'Failover is unconfirmed', tone: 'unknown' } : known;
  return (
    <Notice tone={tone}>
      <strong>{text}:</strong> {why}.
    </Notice>
  );
}

export const Claim = ({ claim: { name, phase, size, fill, tiedTo } }: { readonly claim: ClaimInfo }) => (
  <span class="claim" title={`${name}${tiedTo ? `, usable only ${tiedTo}` : ''}`}>
    {fill && <FillBar fill={fill} />}
    <Dim>
      {!fill?.shared && size}
      {phase !== 'Bound' ? `, ${phase}` : !fill && ', usage unknown'}
    </Dim>
  </span>
);

function MayStop({ report }: { readonly report: MemberReport | undefined }) {
  if (report?.mayStop === undefined) return <Unknown />;
  if (report.mayStop) return <CellText cell={{ text: 'yes', tone: 'good' }} />;
  return (
    <>
      <CellText cell={{ text: 'no', tone: 'bad' }} /> {report.whyNotStop && <Dim>{report.whyNotStop}</Dim>}
    </>
  );
}

type Column = readonly [title: string, cell: (member: MemberInfo) => ComponentChildren];

/**
 * Builds the columns for what the database reports, such as role and lag. A column is hidden if no member has a value
 * for it.
 */
function reportColumns({ members, unit, profile }: Members): readonly Column[] {
  const column = <Key extends keyof MemberReport>(
    title: string,
    key: Key,
    show: (value: NonNullable<MemberReport[Key]>) => ComponentChildren = String,
  ): Column[] =>
    members.some(({ report }) => report?.[key] !== undefined)
      ? [[title, ({ report }) => (report?.[key] === undefined ? <Unknown /> : show(report[key]!))]]
      : [];
  const lag = (value: number) => (value === 0 ? '0' : <span class="text warn">{amountText(value, unit)}</span>);
  return [
    ...column('Role', 'role', (role) => (role === 'leader' ? <span class="role">leader</span> : role)),
    ...column('Shard', 'shard'),
    ...column('Term', 'term'),
    ...column('Healthy', 'healthy', (is) => (
      <CellText cell={is ? { text: 'yes', tone: 'good' } : { text: 'no', tone: 'bad' }} />
    )),
    ...column('Lag received', 'lagReceived', lag),
    ...column('Lag applied', 'lagApplied', lag),
    ...column('Version', 'version'),
    ...column('Format', 'format'),
    ...(profile === undefined ? [] : [['May stop', ({ report }) => <MayStop report={report} />] satisfies Column]),
    ...column('Reported', 'observedMs', (atMs) => <Ago atMs={atMs} />),
  ];
}

export function MembersView({ data, set }: { readonly data: Members; readonly set: SetName }) {
  const { members, more } = data;
  if (members.length === 0) return <Empty title="This StatefulSet is scaled to 0" />;
  const columns: readonly Column[] = [
    [
      'Member',
      ({ name }) => (
        <a class="name" href={setPath(set, 'members', name)}>
          {name}
        </a>
      ),
    ],
    [
      'State',
      ({ state, restarts }) => (
        <>
          <StateKey state={state} /> {restarts > 0 && <Dim>{counted(restarts, 'restart')}</Dim>}
        </>
      ),
    ],
    ...reportColumns(data),
    ['Node', ({ node }) => node ?? <Dim>none</Dim>],
    ['Volumes', ({ claims }) => claims.map((claim) => <Claim claim={claim} />)],
  ];
  return (
    <>
      <CanFailOver data={data} />
      <Card title="Members">
        <Table
          label="Members"
          columns={columns.map(([title]) => title)}
          keys={members.map(({ name }) => name)}
          rows={members.map((member) => columns.map(([, cell]) => cell(member)))}
        />
        {more > 0 && <p class="hint">{more} more are not shown.</p>}
        {members.map(({ name, report }) =>
          report?.silent ? (
            <Notice tone="unknown">
              {name} does not answer: {report.silent}
            </Notice>
          ) : (
            report?.whyUnhealthy && <Notice tone="warn">{report.whyUnhealthy}</Notice>
          ),
        )}
      </Card>
      <MemberSource data={data} />
    </>
  );
}

function LogsCard({ logs: { containers, container, lines, error } }: { readonly logs: Logs }) {
  const isPrevious = currentParameters().previous === 'true';
  const runs = [false, true].map((previous) => ({
    text: previous ? 'Previous run' : 'Current run',
    href: hrefWith({ previous }),
    isCurrent: previous === isPrevious,
  }));
  const names = containers.map((text) => ({
    text,
    href: hrefWith({ container: text }),
    isCurrent: text === container,
  }));
  const aside = (
    <span class="controls">
      {names.length > 1 && <Choices label="Container" choices={names} />}
      <Choices label="Run" choices={runs} />
    </span>
  );
  return (
    <Card title={`Log of container ${container}${isPrevious ? ', previous run' : ''}`} aside={aside}>
      {error !== undefined ? (
        <Notice tone="unknown">Cannot read the log: {error}</Notice>
      ) : !lines?.length ? (
        <p class="dim">{lines === undefined ? 'Reading the log…' : 'No lines in this period.'}</p>
      ) : (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it
        <div class="log" tabIndex={0}>
          <pre class="code">
            {lines.map(({ atMs, text }) => (
              <span>
                {atMs !== undefined && <Dim>{wallParts(atMs).second} </Dim>}
                {`${text}\n`}
              </span>
            ))}
          </pre>
        </div>
      )}
      <p class="hint">From the last 300 lines. Secrets are not read, so only well-known patterns are masked.</p>
    </Card>
  );
}

export function MemberView(props: {
  readonly set: SetName;
  readonly name: string;
  readonly history: History;
  readonly logs?: Logs | undefined;
}) {
  const { set, name, history, logs } = props;
  if (history.lanes.length === 0) return <Empty title={`${name} is not a member of this StatefulSet`} />;
  return (
    <>
      <HistoryCard history={history} title={`Member ${name}`} majority={false} />
      {logs ? <LogsCard logs={logs} /> : <Empty title={`${name} has no pod, so there is no log`} />}
      <NotesCard history={history} />
      {logs && (
        <p class="live-only">
          <a href={whyPath({ kind: 'Pod', namespace: set.namespace, name })}>Explain the state of pod {name}</a>
        </p>
      )}
    </>
  );
}
