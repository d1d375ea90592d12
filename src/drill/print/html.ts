import {
  type Block,
  type HtmlReport,
  renderReport,
  type Section,
  type Timeline,
  type Tone,
} from '../../report/index.ts';
import { lengthOf, tenuresOf } from '../check-timing.ts';
import type { Write } from '../history.ts';
import type { DrillReport, Measured, Result, RoundReport } from '../report.ts';
import { seconds } from '../verdict.ts';
import { conditionsOf, detailsOf, figuresOf, otherSettings, titleOf } from './summary.ts';

const TONES: Readonly<Record<Result, Tone>> = { passed: 'good', failed: 'bad', inconclusive: 'unknown' };
const MAX_ROWS = 200;
const MIN_PAUSE_MS = 500;

const writesOf = ({ history }: DrillReport, values: readonly number[]): readonly Write[] => {
  const wanted = new Set(values);
  return history.filter(({ value }) => wanted.has(value));
};

const timeOf = ({ startMs, endMs }: Write): number => endMs ?? startMs;

function timelineOf(report: DrillReport): Timeline {
  const rounds = report.rounds.flatMap(({ measured }) => measured ?? []);
  const tenures = tenuresOf(report.history);
  const lostBand = ({ data }: Measured) => {
    const times = writesOf(report, data.lost)
      .map(timeOf)
      .sort((a, b) => a - b);
    const [fromMs, toMs] = [times[0], times.at(-1) ?? 0];
    return fromMs === undefined
      ? []
      : { fromMs, toMs: Math.max(toMs, fromMs + 1), tone: 'bad' as const, label: `${times.length} lost` };
  };
  return {
    ...{ label: 'The members during the drill', clock: 'elapsed', fromMs: 0, toMs: report.durationMs },
    lanes: report.members.map(({ name, states }) => ({
      name,
      intervals: states,
      leader: report.database.singleLeader ? tenures.filter(({ member }) => member === name) : undefined,
    })),
    tracks: [
      {
        name: 'Faults',
        bands: rounds.flatMap(({ disruptions }) =>
          disruptions.map(({ fromMs, toMs, kind, description }) => ({
            fromMs,
            toMs,
            tone: 'warn' as const,
            label: kind,
            detail: description,
          })),
        ),
      },
      {
        name: 'Longest pause',
        bands: rounds.flatMap(({ pause }) =>
          lengthOf(pause) < MIN_PAUSE_MS ? [] : { ...pause, tone: 'warn' as const, label: seconds(lengthOf(pause)) },
        ),
      },
      {
        name: 'Two leaders',
        bands: rounds.flatMap(({ twoLeaders }) =>
          twoLeaders.map(({ members, ...span }) => ({ ...span, tone: 'bad' as const, label: members.join(' and ') })),
        ),
      },
      { name: 'Lost writes', bands: rounds.flatMap(lostBand) },
    ].filter(({ bands }) => bands.length > 0),
  };
}

function lostTable(report: DrillReport, { data }: Measured): readonly Block[] {
  if (data.lost.length === 0) return [];
  const lost = writesOf(report, data.lost);
  const rows = lost.slice(0, MAX_ROWS).map((write) => {
    const { via, name } = write.writer;
    return `${seconds(timeOf(write))}  ${write.value}  ${write.outcome}  ${via === 'service' ? `through the Service, from ${name}` : `beside ${name}`}`;
  });
  const title = lost.length > MAX_ROWS ? `The first ${MAX_ROWS} lost writes` : 'Lost writes';
  return [{ kind: 'code', title, text: rows.join('\n') }];
}

function sectionOf(report: DrillReport, round: RoundReport, index: number): Section {
  const { measured, result } = round;
  const details = detailsOf(round).map((text) => ({ text }));
  const evidence =
    measured?.disruptions.flatMap((each) => each.evidence.map(({ subject, message }) => `${subject}: ${message}`)) ??
    [];
  const logs = (measured?.cause?.chain.evidence ?? []).flatMap((item): Block | [] =>
    item.kind === 'log'
      ? {
          kind: 'code',
          title: `Log of ${item.subject.name}, container ${item.container}`,
          text: [...item.earlierErrors, ...item.lines].join('\n'),
        }
      : [],
  );
  return {
    heading: index === 0 ? 'No fault' : `${index}. ${round.name}`,
    verdict: { text: result, tone: TONES[result] },
    blocks: [
      ...(measured === undefined ? [] : [{ kind: 'text' as const, text: figuresOf(measured) }]),
      ...(details.length === 0 ? [] : [{ kind: 'list' as const, items: details }]),
      ...(measured === undefined ? [] : lostTable(report, measured)),
      ...logs,
      ...(evidence.length === 0
        ? []
        : [{ kind: 'code' as const, title: 'How the fault was confirmed', text: evidence.join('\n') }]),
    ],
  };
}

function pageOf(report: DrillReport): HtmlReport {
  const { acknowledged, lost, refused, unknown } = report.writes;
  const settings = otherSettings(report).map((text) => ({ text }));
  return {
    title: titleOf(report),
    verdict: { text: report.result, tone: TONES[report.result] },
    summary: [
      { kind: 'text', text: conditionsOf(report) },
      {
        kind: 'facts',
        facts: [
          { label: 'Acknowledged', value: acknowledged },
          { label: 'Found lost', value: lost === 0 ? 0 : { text: String(lost), tone: 'bad' } },
          { label: 'Refused', value: refused },
          { label: 'Unknown', value: unknown },
        ],
      },
      { kind: 'timeline', timeline: timelineOf(report) },
    ],
    sections: [
      ...report.rounds.map((round, index) => sectionOf(report, round, index)),
      ...(settings.length === 0
        ? []
        : [{ heading: 'Other settings that can lose writes', blocks: [{ kind: 'list' as const, items: settings }] }]),
    ],
  };
}

export const printHtml = (report: DrillReport): string => renderReport(pageOf(report));
