import { renderToString } from 'preact-render-to-string';
import BASE_STYLE from './base.css?raw' with { type: 'text' };
import { Blocks, Sections } from './blocks.tsx';
import { printableJson, SAVED_FILE_POLICY } from './document.ts';
import LANES_STYLE from './lanes.css?raw' with { type: 'text' };
import type { HtmlReport } from './model.ts';
import { Badge } from './parts.tsx';

/** One self-contained HTML file, without scripts, in light and dark. */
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
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${SAVED_FILE_POLICY}">
${renderToString(<title>{title}</title>)}
<style>${BASE_STYLE}${LANES_STYLE}</style>
</head>
<body>${renderToString(body)}</body>
</html>
`;
}
