import { type ClusterFlags, forCluster } from '../../../operations/base/commands.ts';
import { counted } from '../../../operations/base/text.ts';
import { dataText } from '../../../operations/why/index.ts';
import { durationText } from '../../../report/format.ts';
import type { Block, HtmlReport, Section, Timeline, Toned, Track } from '../../../report/model.ts';
import type { DataReport } from '../data/report.ts';
import { memberName } from '../members.ts';
import { outcomeOf, type Report, type StepReport } from '../report.ts';
import type { Stuck } from '../sets.ts';
import { condensed } from './chain-lines.ts';
import { endOf, endText, lossText, OUTCOME_TEXT, panelsOf } from './panels.ts';
import { isProblem, writesText } from './writes.ts';

const note = (text: string): Block => ({ kind: 'text', tone: 'neutral', text });

const verdictOf = (outcome: Report['outcome']): Toned => ({
  text: OUTCOME_TEXT[outcome],
  tone: outcome === 'as wanted' ? 'good' : outcome === 'unknown' ? 'unknown' : 'bad',
});

/**
 * Builds the report for `--html` and for the what-if view of `perdure ui`. The report has a section for each
 * StatefulSet, followed by a section for each step.
 */
export function htmlReportOf(report: Report, flags: ClusterFlags = {}): HtmlReport {
  const { scenario, seed, nodes, notes, members, steps, outcome } = report;
  const names = nodes.map(({ name, zone }) => (zone === '' ? name : `${name} (${zone})`));
  return {
    title: `What if: ${scenario}`,
    verdict: verdictOf(outcome),
    summary: [
      `Simulated: ${durationText(endOf(report))} of virtual time, seed ${seed}.`,
      `${counted(nodes.length, 'node')}: ${names.join(', ')}`,
      ...notes,
    ].map(note),
    sections: [
      ...[...new Set(members.map(({ set }) => set))].map((set) => setSection(report, set)),
      ...steps.map((step, index) => stepSection(step, index, flags)),
    ],
  };
}

function setSection(report: Report, set: string): Section {
  const data = report.data?.find((each) => each.set === set);
  const losses = report.quorumLosses.filter((loss) => loss.set === set);
  const writes = (of: DataReport): Block[] => [
    { kind: 'text', text: `Simulated ${writesText(of, endOf(report))}.`, tone: of.lostWrites > 0 ? 'bad' : undefined },
    note(`Assumed: ${of.assumed}.`),
  ];
  const quorum: Block =
    losses.length === 0
      ? note(
          `Quorum (a majority of the replicas is ready): ${report.neverQuorate.includes(set) ? 'never reached' : 'never lost'}.`,
        )
      : {
          kind: 'list',
          items: losses.map((loss) => ({ tone: 'bad', text: `Quorum lost ${lossText(loss, endOf(report))}` })),
        };
  return {
    heading: set,
    blocks: [{ kind: 'timeline', timeline: timelineOf(report, set, data) }, ...(data ? writes(data) : []), quorum],
  };
}

function timelineOf(report: Report, set: string, data: DataReport | undefined): Timeline {
  const losses = report.quorumLosses.filter((loss) => loss.set === set);
  const events = report.steps.flatMap((step) => step.events ?? []).filter((event) => event.set === set);
  const tracks: Track[] = [
    {
      name: 'Quorum',
      bands: losses.map(({ fromMs, toMs, quorum }) => ({
        ...{ fromMs, toMs, tone: 'bad', label: 'lost' },
        detail: `fewer than ${quorum} ready`,
      })),
    },
    {
      name: 'Writes',
      bands: [
        ...(data?.leaders ?? []).map(
          ({ fromMs, toMs, member }) => ({ fromMs, toMs, tone: 'good', label: `accepted by ${member}` }) as const,
        ),
        ...(data?.outages ?? []).map(
          ({ fromMs, toMs, why }) => ({ fromMs, toMs, tone: 'bad', label: 'stopped', detail: why }) as const,
        ),
      ],
    },
    {
      name: 'Events',
      markers: events.map((event) => ({
        atMs: event.atMs,
        tone: event.kind === 'lost' ? 'bad' : isProblem(event) ? 'warn' : 'neutral',
        label: event.says,
      })),
    },
  ];
  return {
    label: `Simulated timeline of ${set}`,
    clock: 'elapsed',
    fromMs: 0,
    toMs: endOf(report),
    panels: panelsOf(report).map((panel) => ({ ...panel, title: `${panel.number}. ${panel.title}` })),
    lanes: report.members
      .filter((line) => line.set === set)
      .map((line) => ({
        name: memberName(line),
        intervals: line.intervals.map(({ image, ...interval }) => ({ ...interval, revision: image })),
        leader: data?.leaders.filter(({ member }) => member === memberName(line)),
      })),
    tracks: tracks.filter(({ bands = [], markers = [] }) => bands.length + markers.length > 0),
  };
}

function stepSection(step: StepReport, index: number, flags: ClusterFlags): Section {
  const events = (step.events ?? []).map((event) => [
    durationText(event.atMs),
    event.set,
    isProblem(event) ? ({ text: event.says, tone: 'bad' } as const) : event.says,
  ]);
  const table: Block = { kind: 'table', label: 'Events', columns: ['At', 'StatefulSet', 'Event'], rows: events };
  return {
    heading: `${index + 1}. ${step.step}`,
    verdict: verdictOf(outcomeOf(step)),
    blocks: [
      note(`At ${durationText(step.fromMs)}: ${endText(step)}`),
      ...(events.length === 0 ? [] : [table]),
      // A refusal ends with the command that overrides it.
      ...step.notes.map((text) => note(text.replace(/kubectl -n .*/, (command) => forCluster(command, flags)))),
      ...step.stuck.flatMap((stuck) => stuckBlocks(stuck, flags)),
    ],
  };
}

function stuckBlocks({ subject, chain }: Stuck, flags: ClusterFlags): Block[] {
  const { lines, rule, way } = condensed(chain);
  const blocks: Block[] = [
    { kind: 'text', tone: 'bad', text: `${subject}: ${chain.headline}` },
    { kind: 'list', items: lines.map(({ depth, text }) => ({ depth, text: depth === 0 ? text : `← ${text}` })) },
  ];
  if (rule !== null) blocks.push(note(rule));
  if (way === null) return blocks;
  blocks.push({ kind: 'text', text: `Fix: ${way.does} [${dataText(way.data)}]` });
  return way.commands.length === 0
    ? blocks
    : [...blocks, { kind: 'code', text: way.commands.map((command) => forCluster(command, flags)).join('\n') }];
}
