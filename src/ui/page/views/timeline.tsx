import type { Explanation, History, Members, SetName, SetRow } from '../../../operations/index.ts';
import { href, setPath, whyPath } from '../address.ts';
import { Ago, Notice } from '../parts.tsx';
import { HistoryCard, NotesCard } from './history.tsx';
import { CanFailOver, MemberSource } from './members.tsx';
import { isProblem, Problems } from './why.tsx';

/** The time window around a failover in which the page searches the old leader's events for a possible cause. */
const BEFORE_MS = 120_000;
const AFTER_MS = 30_000;

interface Props {
  readonly set: SetName;
  readonly row: SetRow | undefined;
  readonly history: History;
  readonly why: Explanation;
  readonly members: Members;
}

function FailoverNotice({
  set,
  history,
  failover,
}: Pick<Props, 'set' | 'history'> & { readonly failover: NonNullable<SetRow['failover']> }) {
  const { atMs, from, to, cause } = failover;
  const period = { from: atMs - BEFORE_MS, to: atMs + AFTER_MS };
  const clues = history.notes.filter(
    (note) =>
      note.subject === from &&
      (note.warning || note.reason === 'Killing') &&
      note.atMs >= period.from &&
      note.atMs <= period.to,
  );
  const clue = clues.find((note) => note.atMs <= atMs) ?? clues.at(-1);
  return (
    <Notice tone="warn">
      <strong>
        Failover <Ago atMs={atMs} />:
      </strong>{' '}
      {cause === undefined
        ? `${to} replaced ${from} as the leader. `
        : `${from} ${cause}, so it was restarted on the volume of ${to}. `}
      {clue && `Shortly ${clue.atMs <= atMs ? 'before' : 'afterwards'}, ${from} had the event “${clue.message}”. `}
      <span class="live-only">
        See <a href={href(setPath(set, 'members', from), period)}>its events and logs from that time</a>, or{' '}
        <a href={whyPath({ kind: 'Pod', namespace: set.namespace, name: from })}>its state now</a>.
      </span>
    </Notice>
  );
}

export function TimelineView({ set, row, history, why, members }: Props) {
  const problems = why.findings.filter(isProblem);
  return (
    <>
      {row?.failover && <FailoverNotice set={set} history={history} failover={row.failover} />}
      <CanFailOver data={members} />
      <HistoryCard history={history} title="Members over time" majority />
      {problems.length > 0 && <Problems findings={problems} subject={why.subject} />}
      <NotesCard history={history} />
      <MemberSource data={members} />
    </>
  );
}
