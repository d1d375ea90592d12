// The commands in the manual's code blocks, and which test runs each. CONTRIBUTING.md has the same table in words.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../rig/paths.ts';

export interface Block {
  readonly page: string;
  readonly language: string;
  readonly text: string;
}

export const PAGES = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.md'))
  .map((name) => `docs/${name}`)
  .sort()
  .concat('README.md');

export const BLOCKS: readonly Block[] = PAGES.flatMap((page) =>
  [...readFileSync(join(root, page), 'utf8').matchAll(/^( *)```(\w*)\n([\s\S]*?)^\1```/gm)].map(
    ([, indent = '', language = '', text = '']) => ({
      page,
      language,
      text: text.replace(new RegExp(`^${indent}`, 'gm'), ''),
    }),
  ),
);

/** The lines that a reader types. In a block that is not a script, they follow a prompt or a workflow's `run:`. */
export function linesOf({ language, text }: Block): string[] {
  const joined = text.replace(/\\\n\s*/g, '');
  if (language === 'sh' || language === 'bash') return joined.trimEnd().split('\n');
  return joined.match(/(?<=^\$ |- run: ).*|^perdure .*/gm) ?? [];
}

/** The arguments of each `perdure` command in a line of shell, for the quoting that the manual uses. */
export function invocationsIn(line: string): string[][] {
  const commands = line.matchAll(
    /(?:^|[|&;(]) *(?:(?:sudo|env|npx|"?\w+=\S*) )*perdure((?: +(?!\d?[<>])(?:"[^"]*"|'[^']*'|\$\([^)]*\)|[^\s|&;#)])+)*)/g,
  );
  return [...commands].map(([, rest = '']) =>
    (rest.match(/(?:"[^"]*"|'[^']*'|\$\([^)]*\)|\S)+/g) ?? []).map((word) =>
      word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'),
    ),
  );
}

export const isGuide = (page: string): boolean => /^(docs\/)?[^/]+$/.test(page);

/** Why tests/e2e/manual.test.ts does not run a script of a guide. */
export function whySkipped({ page, text }: Pick<Block, 'page' | 'text'>): string | undefined {
  if (page === 'docs/operator.md') return 'needs a cluster that is not Perdure: tests/databases/operator.test.ts';
  if (page === 'docs/moving.md') return 'needs real Kubernetes: npm run test:cluster';
  if (page.startsWith('docs/drill')) return 'takes minutes: drill.test.ts and the tutorial run short drills';
  if (text.startsWith('helm ')) return 'needs a chart of the reader: tests/databases runs Helm';
  return undefined;
}

/** Commands outside `sh` blocks that take seconds, and work on the one-member database of tests/e2e/manual.test.ts. */
const QUICK = [
  /^perdure volumes( kept)?$/,
  /^perdure resize sts\/db --to \w+$/,
  /^perdure recreate -f new\.yaml$/,
  /^perdure move sts\/db --storage-class fast --dry-run$/,
  /^perdure backup sts\/db \/backups --keep \d+ --(dry-run|prune-only|owner \S+)$/,
];
export const isQuick = (line: string): boolean => QUICK.some((pattern) => pattern.test(line));

const STORIES = ['docs/lost-cluster.md', 'docs/dropped-table.md', 'docs/backup-keys.md'];

/** The test that runs a line of a block, or undefined if the line is only parsed. */
export function runnerOf(block: Block, line: string): string | undefined {
  const { page, language, text } = block;
  if (page.startsWith('docs/tutorials/')) return language === 'sh' ? 'tests/e2e/tutorials.test.ts' : undefined;
  if (STORIES.includes(page)) return 'tests/backups/stories.test.ts';
  if (/^\$ perdure (simulate |check -f db\.yaml\n)/.test(text)) return 'tests/docs/manual.test.ts';
  const isRun = language === 'sh' || text.startsWith('jobs:') || isQuick(line);
  return isRun && isGuide(page) && whySkipped(block) === undefined ? 'tests/e2e/manual.test.ts' : undefined;
}
