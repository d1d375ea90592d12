import { dataText } from '../../../operations/why/index.ts';
import type { DataEvent, DataReport } from '../data/report.ts';
import { isWrong, type Report, type StepReport } from '../report.ts';
import type { Stuck } from '../sets.ts';
import { condensed } from './chain-lines.ts';
import { escaped } from './escaped.ts';
import { durationText, endOf, endText, lossText, OUTCOME_TEXT, panelsOf } from './panels.ts';
import { STYLE } from './style.ts';
import { legendSvg, timelineSvg } from './svg.ts';
import { isProblem, writesText } from './writes.ts';

/** The report as one HTML page that needs nothing else; every text of the user is escaped. */
export function printHtml(report: Report): string {
  const { scenario, seed, nodes, notes, members, steps, outcome } = report;
  const sets = [...new Set(members.map(({ set }) => set))];
  const panels = panelsOf(report);
  const timelines = sets.map((set) => {
    const lines = members.filter((line) => line.set === set);
    const losses = report.quorumLosses.filter((loss) => loss.set === set);
    const data = report.data?.find((each) => each.set === set);
    const events = steps.flatMap((step) => step.events ?? []).filter((event) => event.set === set);
    return `<section><h2>${escaped(set)}</h2><div class="scroll">${timelineSvg(lines, panels, losses, data && { ...data, events })}</div>${data ? writesHtml(data, endOf(report)) : ''}${quorumHtml(report, set)}</section>`;
  });
  const machines = nodes.map(({ name, zone }) => escaped(zone === '' ? name : `${name} (${zone})`)).join(', ');
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>What if: ${escaped(scenario)}</title>
<style>${STYLE}</style>
</head>
<body>
<header>
<h1>What if: ${escaped(scenario)}</h1>
<p><span class="badge ${outcome === 'as wanted' ? 'good' : 'bad'}">${OUTCOME_TEXT[outcome]}</span> after ${durationText(endOf(report))} of virtual time, seed ${seed}</p>
<p class="dim">${nodes.length} nodes: ${machines}</p>
${notes.map((note) => `<p class="note">${escaped(note)}</p>`).join('\n')}
</header>
${timelines.join('\n')}
${members.length === 0 ? '' : `<div class="legend">${legendSvg()}</div>`}
<section><h2>Steps</h2><ol>
${steps.map(stepHtml).join('\n')}
</ol></section>
</body>
</html>
`;
}

const writesHtml = (data: DataReport, endMs: number): string =>
  `<p${data.lostWrites > 0 ? ' class="bad"' : ''}>Simulated ${escaped(writesText(data, endMs))}.</p><p class="dim">Assumed: ${escaped(data.assumed)}.</p>`;

function eventsHtml(events: readonly DataEvent[]): string {
  const items = events.map(
    (event) =>
      `<li${isProblem(event) ? ' class="bad"' : ''}><span class="dim">${durationText(event.atMs)} ${escaped(event.set)}</span> ${escaped(event.says)}</li>`,
  );
  return items.length === 0 ? '' : `<ul>${items.join('')}</ul>`;
}

function quorumHtml(report: Report, set: string): string {
  const losses = report.quorumLosses.filter((loss) => loss.set === set);
  if (losses.length === 0)
    return `<p class="dim">Quorum (a majority of the replicas is ready): ${report.neverQuorate.includes(set) ? 'never reached' : 'never lost'}.</p>`;
  const items = losses.map((loss) => `<li>${escaped(lossText(loss, endOf(report)))}</li>`);
  return `<p class="bad">Quorum lost:</p><ul>${items.join('')}</ul>`;
}

function stepHtml(step: StepReport): string {
  const wrong = isWrong(step);
  const badge = `<span class="badge ${wrong ? 'bad' : 'good'}">${OUTCOME_TEXT[wrong ? 'stuck' : 'as wanted']}</span>`;
  const notes = step.notes.map((note) => `<p class="note">${escaped(note)}</p>`).join('');
  return `<li><p><strong>${escaped(step.step)}</strong> ${badge}</p>
<p class="dim">at ${durationText(step.fromMs)}: ${escaped(endText(step))}</p>${eventsHtml(step.events ?? [])}${notes}${step.stuck.map(stuckHtml).join('')}</li>`;
}

function stuckHtml({ subject, chain }: Stuck): string {
  const { lines, rule, way } = condensed(chain);
  const links = lines.map(
    ({ depth, text }) =>
      `<p class="link" style="margin-left:${depth * 1.5}rem">${depth === 0 ? '' : '← '}${escaped(text)}</p>`,
  );
  const because = rule === null ? '' : `<p class="dim">${escaped(rule)}</p>`;
  const out =
    way === null
      ? ''
      : `<p>Fix: ${escaped(way.does)} <em>[${escaped(dataText(way.data))}]</em></p><pre>${escaped(way.commands.join('\n'))}</pre>`;
  return `<div class="stuck"><p><strong>${escaped(subject)}</strong>: ${escaped(chain.headline)}</p>${links.join('')}${because}${out}</div>`;
}
