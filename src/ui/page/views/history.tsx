import { useState } from 'preact/hooks';
import type { History, Note } from '../../../operations/index.ts';
import { momentText } from '../../../report/format.ts';
import { Lanes } from '../../../report/lanes.tsx';
import type { Timeline, Tone } from '../../../report/model.ts';
import { CellText, Table } from '../../../report/parts.tsx';
import { currentParameters, hrefWith, navigate } from '../address.ts';
import { Card, Choices, counted, Dim } from '../parts.tsx';

const RANGES = { '5 min': 300_000, '1 h': 3_600_000, '6 h': 21_600_000, '24 h': 86_400_000 };
const NO_RANGE = { last: undefined, from: undefined, to: undefined };
/** A drag shorter than this fraction of the plot's width counts as a click. */
const MIN_DRAG = 0.01;
const FIRST_NOTES = 12;

const toneOf = ({ warning, reason }: Note): Tone => (reason === 'Failover' ? 'bad' : warning ? 'warn' : 'neutral');

function timelineOf(history: History, label: string, withMajority: boolean): Timeline {
  const { notes, majority } = history;
  const markers = (...sources: readonly Note['source'][]) =>
    notes
      .filter(({ source }) => sources.includes(source))
      // Warnings are drawn last, on top.
      .sort((a, b) => Number(a.warning) - Number(b.warning))
      .map((note) => ({ atMs: note.atMs, tone: toneOf(note), label: `${note.subject}: ${note.message}` }));
  const bands = majority.map(({ held, ...span }) =>
    held
      ? ({ ...span, tone: 'good', label: 'ready' } as const)
      : ({ ...span, tone: 'bad', label: 'not ready' } as const),
  );
  const tracks = [
    { name: 'Majority', bands: withMajority ? bands : [], markers: [] },
    { name: 'Policy', bands: [], markers: markers('policy') },
    { name: 'Events', bands: [], markers: markers('event', 'revision') },
    { name: 'Backups', bands: [], markers: markers('backup') },
  ];
  return {
    ...history,
    label,
    clock: 'wall',
    tracks: tracks.filter((each) => each.bands.length + each.markers.length > 0),
  };
}

const select = (from: number, to: number): void =>
  navigate(hrefWith({ ...NO_RANGE, from: Math.floor(from), to: Math.ceil(to) }));

/** Dragging across the plot selects a period. */
function useDrag({ fromMs, toMs }: History) {
  const [drag, setDrag] = useState<readonly [number, number]>();
  const shareAt = (event: PointerEvent): number => {
    const { left, width } = (event.currentTarget as Element).querySelector('.plot')!.getBoundingClientRect();
    return Math.min(1, (event.clientX - left) / width);
  };
  const [low, high] = drag === undefined ? [0, 0] : [Math.min(...drag), Math.max(...drag)];
  const handlers = {
    onPointerDown(event: PointerEvent): void {
      if (event.button !== 0 || (event.target as Element).closest('.lanes') === null || shareAt(event) < 0) return;
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      setDrag([shareAt(event), shareAt(event)]);
    },
    onPointerMove: (event: PointerEvent) => drag && setDrag([drag[0], Math.max(0, shareAt(event))]),
    onPointerCancel: () => setDrag(undefined),
    onPointerUp(): void {
      setDrag(undefined);
      if (high - low >= MIN_DRAG) select(fromMs + low * (toMs - fromMs), fromMs + high * (toMs - fromMs));
    },
  };
  const selection = drag && (
    <div class="plot">
      <div class="selection" style={{ left: `${low * 100}%`, width: `${(high - low) * 100}%` }} />
    </div>
  );
  return { handlers, selection };
}

/** Buttons that shift and zoom the period, so that keyboard users have an alternative to dragging. */
function Steps({ history: { fromMs, toMs } }: { readonly history: History }) {
  const lengthMs = toMs - fromMs;
  const steps = [
    ['Earlier', '←', -0.5, -0.5],
    ['Zoom out', '−', -0.5, 0.5],
    ['Zoom in', '+', 0.25, -0.25],
    ['Later', '→', 0.5, 0.5],
  ] as const;
  return (
    <span class="choices live-only">
      {steps.map(([label, sign, start, end]) => (
        <button
          type="button"
          aria-label={label}
          title={label}
          onClick={() => select(fromMs + start * lengthMs, toMs + end * lengthMs)}
        >
          {sign}
        </button>
      ))}
    </span>
  );
}

export function HistoryCard(props: { readonly history: History; readonly title: string; readonly majority: boolean }) {
  const { history, title, majority } = props;
  const { last, from } = currentParameters();
  const { handlers, selection } = useDrag(history);
  const choices = [
    { text: 'Auto', href: hrefWith(NO_RANGE), isCurrent: last === undefined && from === undefined },
    ...Object.entries(RANGES).map(([text, ms]) => ({
      text,
      href: hrefWith({ ...NO_RANGE, last: ms }),
      isCurrent: last === String(ms),
    })),
  ];
  const at = (ms: number): string => momentText(ms, { ...history, clock: 'wall' });
  const aside = (
    <>
      <Dim>
        {at(history.fromMs)} to {from === undefined ? 'now' : at(history.toMs)}
      </Dim>
      <span class="controls">
        <Steps history={history} />
        <Choices label="Time range" choices={choices} />
      </span>
    </>
  );
  return (
    <Card title={title} aside={aside}>
      <div class="draggable" {...handlers}>
        <Lanes timeline={timelineOf(history, title, majority)}>{selection}</Lanes>
      </div>
      <p class="hint">
        Blank time was not observed. <span class="live-only">Drag across the lanes to select a period.</span>
      </p>
    </Card>
  );
}

const NoteTable = ({
  notes,
  history,
  label,
}: {
  readonly notes: readonly Note[];
  readonly history: History;
  readonly label: string;
}) => (
  <Table
    label={label}
    class="notes"
    columns={['Time', 'Object', 'Reason', 'Message']}
    rows={notes.map((note) => [
      momentText(note.atMs, { ...history, clock: 'wall' }),
      <span class="name">{note.subject}</span>,
      <CellText cell={{ text: note.reason, tone: toneOf(note) }} />,
      <>
        {note.message} {note.count !== undefined && note.count > 1 && <Dim>×{note.count}</Dim>}
      </>,
    ])}
  />
);

export function NotesCard({ history }: { readonly history: History }) {
  const { notes, moreNotes } = history;
  const older = notes.slice(FIRST_NOTES);
  return (
    <Card title="Events">
      {notes.length === 0 ? (
        <p class="dim">None is known in this period.</p>
      ) : (
        <NoteTable notes={notes.slice(0, FIRST_NOTES)} history={history} label="Events" />
      )}
      {older.length > 0 && (
        <details>
          <summary>{counted(older.length, 'older event')}</summary>
          <NoteTable notes={older} history={history} label="Older events" />
        </details>
      )}
      {moreNotes > 0 && <p class="hint">{moreNotes} more are not shown. Select a shorter period.</p>}
    </Card>
  );
}
