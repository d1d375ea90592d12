import type { ComponentChildren } from 'preact';
import { boxesOf, type PlacedPanel, percent, placePanels, pointOf, ticksOf } from './axis.ts';
import { foldLanes, joinSpans } from './fold.ts';
import { amountText, durationText, momentText, STATE_TEXT } from './format.ts';
import type { Lane, LaneState, Span, Timeline, Track } from './model.ts';
import { Table, ToneIcon } from './parts.tsx';
import { bandText, intervalText, TIMELINE_COLUMNS, timelineRows } from './timeline-rows.ts';

/** What all rows of a timeline share. */
interface Plot {
  readonly timeline: Timeline;
  readonly panels: readonly PlacedPanel[];
  /** The revisions in order of first appearance. The order determines each revision's shade. */
  readonly revisions: readonly string[];
  readonly maxLag: number;
}

const REVISION_SHADES = 3;

interface BarProps {
  readonly span: Span;
  readonly plot: Plot;
  readonly class: string;
  readonly tip: string;
  readonly label?: string | undefined;
  readonly height?: string;
}

function Bar({ span, plot, class: name, tip, label, height }: BarProps) {
  const when = `${momentText(span.fromMs, plot.timeline)}, for ${durationText(span.toMs - span.fromMs)}`;
  return (
    <>
      {boxesOf(span, plot.panels).map((box) => (
        <div class={`bar ${name}`} style={height ? { ...box, height } : box} title={`${tip}\n${when}`}>
          {label && <span>{label}</span>}
        </div>
      ))}
    </>
  );
}

function LaneRow({ lane, plot }: { readonly lane: Lane; readonly plot: Plot }) {
  const { name, intervals, leader = [], lag = [] } = lane;
  const present = intervals.filter(({ state }) => state !== 'absent');
  const pods = joinSpans(
    present.filter(({ node }) => node),
    ({ pod, node }) => `${pod} ${node}`,
  );
  const revisions = joinSpans(
    present.filter(({ revision }) => revision),
    ({ revision }) => revision,
  );
  const behind = lag.filter(({ value }) => value > 0);
  return (
    <>
      <div class="lane-name">{name}</div>
      <div class="lane" data-lane={name}>
        <div class="strip states">
          {intervals.map((each) => (
            <Bar
              span={each}
              plot={plot}
              class={`s-${each.state}${each.inferred ? ' inferred' : ''}`}
              tip={`${name}: ${intervalText(each)}`}
            />
          ))}
          {pods.map((each) => (
            <Bar span={each} plot={plot} class="notch" tip={`${name} on ${each.node}`} label={each.node} />
          ))}
          {leader.map((each) => (
            <Bar span={each} plot={plot} class="leader" tip={`${name}: leader`} label="leader" />
          ))}
        </div>
        {plot.revisions.length > 0 && (
          <div class="strip revisions">
            {revisions.map((each) => (
              <Bar
                span={each}
                plot={plot}
                class={`r-${plot.revisions.indexOf(each.revision!) % REVISION_SHADES}`}
                tip={`${name}: ${each.revision}`}
                label={each.revision}
              />
            ))}
          </div>
        )}
        {behind.length > 0 && (
          <div class="strip lags">
            {behind.map((each) => (
              <Bar
                span={each}
                plot={plot}
                class="lag"
                height={percent((100 * each.value) / plot.maxLag)}
                tip={`${name}: ${amountText(each.value, plot.timeline.lagUnit)} behind`}
              />
            ))}
          </div>
        )}
      </div>
    </>
  );
}

function TrackRow({ track, plot }: { readonly track: Track; readonly plot: Plot }) {
  const { name, bands = [], markers = [] } = track;
  return (
    <>
      <div class="lane-name track-name">{name}</div>
      <div class="lane track" data-lane={name}>
        <div class="strip">
          {bands.map((each) => (
            <Bar span={each} plot={plot} class={`band ${each.tone}`} tip={bandText(each)} label={each.label} />
          ))}
          {markers.map(({ atMs, tone, label }) => {
            const left = pointOf(atMs, plot.panels);
            return (
              left && (
                <div class="marker" style={{ left }} title={`${label}\n${momentText(atMs, plot.timeline)}`}>
                  <ToneIcon tone={tone} />
                </div>
              )
            );
          })}
        </div>
      </div>
    </>
  );
}

export const StateKey = ({ state }: { readonly state: LaneState }) => (
  <span class="key">
    <i class={`swatch s-${state}`} />
    {STATE_TEXT[state]}
  </span>
);

/** The legend lists only the symbols that appear in the chart. */
function Legend({ plot: { timeline, maxLag } }: { readonly plot: Plot }) {
  const intervals = timeline.lanes.flatMap((lane) => lane.intervals);
  const states = (Object.keys(STATE_TEXT) as LaneState[]).filter((state) =>
    intervals.some((each) => each.state === state),
  );
  const others = [
    [timeline.lanes.some(({ leader }) => leader?.length), 'leader', 'leader'],
    [intervals.some(({ inferred }) => inferred), 's-unknown inferred', 'hatched: inferred, not observed'],
    [maxLag > 0, 'lag', `lag, up to ${amountText(maxLag, timeline.lagUnit)}`],
  ] as const;
  return (
    <p class="legend">
      {states.map((state) => (
        <StateKey state={state} />
      ))}
      {others.map(
        ([isUsed, style, text]) =>
          isUsed && (
            <span class="key">
              <i class={`swatch ${style}`} />
              {text}
            </span>
          ),
      )}
    </p>
  );
}

/**
 * Draws a timeline: a row for each member (a lane), rows such as Faults or Events (tracks), a legend, and a table of
 * the same data. `children` are overlaid on the plot.
 */
export function Lanes(props: { readonly timeline: Timeline; readonly children?: ComponentChildren }) {
  const timeline = { ...props.timeline, lanes: foldLanes(props.timeline.lanes, props.timeline) };
  const { lanes, tracks = [], label, clock } = timeline;
  const panels = placePanels(timeline);
  const byTime = lanes.flatMap(({ intervals }) => intervals).sort((a, b) => a.fromMs - b.fromMs);
  const revisions = [...new Set(byTime.flatMap(({ revision }) => revision || []))];
  const maxLag = lanes.flatMap(({ lag = [] }) => lag).reduce((most, { value }) => Math.max(most, value), 0);
  const plot: Plot = { timeline, panels, revisions, maxLag };
  const ticks = panels.flatMap((panel) => ticksOf(panel, clock));
  const boxOf = ({ left, width }: PlacedPanel) => ({ left: percent(left), width: percent(width) });
  return (
    <div class="timeline">
      <div class="lanes" role="img" aria-label={label}>
        <div class="plot grid">
          {ticks.map(({ left }) => (
            <i style={{ left }} />
          ))}
        </div>
        {timeline.panels && (
          <div class="strip titles">
            {panels.map((panel) => (
              <div style={boxOf(panel)} title={panel.title}>
                {panel.title}
              </div>
            ))}
          </div>
        )}
        {lanes.map((lane) => (
          <LaneRow lane={lane} plot={plot} />
        ))}
        {tracks.map((track) => (
          <TrackRow track={track} plot={plot} />
        ))}
        <div class="strip axis">
          {ticks.map(({ left, text }) => (
            <span style={{ left }}>{text}</span>
          ))}
        </div>
        {props.children}
      </div>
      {lanes.length > 0 && <Legend plot={plot} />}
      <details>
        <summary>Show as a table</summary>
        <Table label={label} columns={TIMELINE_COLUMNS} rows={timelineRows(timeline)} />
      </details>
    </div>
  );
}
