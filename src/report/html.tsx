import { renderToString } from 'preact-render-to-string';
import BASE_STYLE from './base.css?raw' with { type: 'text' };
import { Blocks, Sections } from './blocks.tsx';
import { htmlFile, printableJson } from './document.ts';
import LANES_STYLE from './lanes.css?raw' with { type: 'text' };
import type { HtmlReport } from './model.ts';
import { Badge } from './parts.tsx';

/** Renders the report as one self-contained HTML file, without scripts and with light and dark themes. */
export function renderReport(report: HtmlReport): string {
  const { title, verdict, summary = [], sections }: HtmlReport = JSON.parse(printableJson(report));
  const body = (
    <main class="report">
      <header class="heading">
        <h1>{title}</h1>
        {verdict && <Badge {...verdict} />}
      </header>
      <Blocks blocks={summary} />
      <Sections sections={sections} level={2} />
    </main>
  );
  return htmlFile(renderToString(<title>{title}</title>), BASE_STYLE + LANES_STYLE, renderToString(body));
}
