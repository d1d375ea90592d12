import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import { createProgram } from '../../src/cli/program.ts';
import { parseImagesFile } from '../../src/node/images/user-images.ts';
import { CHECKERS } from '../../src/simulator/checkers/index.ts';
import { readScenario } from '../../src/simulator/what-if/scenario.ts';
import { resources, startCluster } from '../../src/testing/index.ts';

const root = join(import.meta.dirname, '../..');
const read = (path) => readFileSync(join(root, path), 'utf8');
const markdown = (folder) =>
  readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.md'))
    .map((entry) => relative(root, join(entry.parentPath ?? entry.path, entry.name)));
const INDEX = 'docs/README.md';
const pages = markdown('docs');
const all = [
  ...readdirSync(root).filter((name) => name.endsWith('.md')),
  ...pages,
  ...['examples', 'tests', 'bench', 'src', 'tools'].flatMap(markdown),
];

/** The link anchor of a heading. */
const anchor = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replace(/\s/g, '-');

/** Relative links: the page, the target and its heading. */
const links = all.flatMap((page) =>
  [...read(page).matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]*))?\)/g)].map(([, path, heading]) => ({
    page,
    target: path === '' ? page : relative(root, resolve(root, dirname(page), path)),
    heading,
  })),
);

const blocks = all.flatMap((page) =>
  [...read(page).matchAll(/^```(\w*)\n([\s\S]*?)^```/gm)].map(([, language, text]) => ({ page, language, text })),
);

/** Splits a command line as a shell would, for the quoting that the manual uses. */
const words = (line) =>
  [...line.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)].map(([, double, single, bare]) => double ?? single ?? bare);

async function printed(args) {
  const program = createProgram('');
  let text = '';
  const write = vi.spyOn(process.stdout, 'write').mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  try {
    await program.parseAsync(args, { from: 'user' });
    return text;
  } finally {
    write.mockRestore();
    process.exitCode = 0;
  }
}

const TASKS =
  `backup-schedules backup-stores backups changes data-policies database-health in-cluster kept-volumes move operator
  point-in-time protect rebuild recreate resize restore restore-in-place retention rotate switchover upgrade volume-growth`.split(
    /\s+/,
  );
const TERMS = 'gate,hold,store,verified,history,window,piece,owner,mover,kept volume,proof,safety copy'.split(',');

const LEDGER = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ledger}
spec:
  replicas: 3
  serviceName: ledger
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec: {containers: [{name: c, image: c}]}
`;

describe('the manual', () => {
  it('has no broken links', () => {
    const broken = links.filter(({ target, heading }) => {
      if (!existsSync(join(root, target))) return true;
      if (heading === undefined || !target.endsWith('.md')) return false;
      return ![...read(target).matchAll(/^#+ (.*)$/gm)].some(([, text]) => anchor(text) === heading);
    });
    expect(broken).toEqual([]);
    expect(links.length).toBeGreaterThan(pages.length);
  });

  it('links every page from the index', () => {
    const linked = new Set(links.filter(({ page }) => page === INDEX).map(({ target }) => target));
    expect(pages.filter((page) => page !== INDEX && !linked.has(page))).toEqual([]);
    expect(links).toContainEqual({ page: 'README.md', target: INDEX });
  });

  it('names every command in the index', () => {
    const names = createProgram('').commands.flatMap((command) => (command._hidden ? [] : command.name()));
    expect(names.filter((name) => !new RegExp(`perdure ${name}\\b`).test(read(INDEX)))).toEqual([]);
  });

  it('has a reference section for every command, with all its options', () => {
    const sections = read('docs/reference/cli.md').split('\n## ');
    const commands = createProgram('').commands.filter(({ _hidden }) => !_hidden);
    expect(commands.length).toBeGreaterThan(7);
    const section = (id) => sections.find((text) => anchor(text.split('\n')[0]) === id);
    for (const parent of commands)
      for (const command of [parent, ...parent.commands.filter(({ _hidden }) => !_hidden)]) {
        const id = `perdure-${parent.name()}${command === parent ? '' : `-${command.name()}`}`;
        // A shared option is named after a link to the section that describes it.
        const shared = [...section(id).matchAll(/\(#([\w-]+)\): ([^.]*)\./g)];
        const home = (long) => shared.find(([, , names]) => names.includes(`\`${long}\``))?.[1] ?? id;
        const missing = command.options.filter(
          ({ hidden, long, flags }) => !hidden && !section(home(long)).includes(`- \`${flags}\`: `),
        );
        expect([id, missing]).toEqual([id, []]);
      }
  });

  it('lists the invariant of every checker', () => {
    const rows = [...read('src/simulator/README.md').matchAll(/^\| ([A-Z]\d+) \| (.*) \|$/gm)].map(
      ([, id, title]) => `${id} ${title}`,
    );
    const plain = (text) => text.replaceAll('’', "'");
    expect(rows.map(plain).sort()).toEqual(CHECKERS.map(({ id, title }) => plain(`${id} ${title}`)).sort());
  });

  it.for(TASKS)('has a guarantee, a command and help after a failure in docs/%s.md', (page) => {
    const [introduction] = read(`docs/${page}.md`).split(/^(?:```|## )/m);
    expect(introduction).toMatch(/\*\*.+\*\*/);
    expect(read(`docs/${page}.md`)).toMatch(/^(\$ )?(perdure|kubectl) [\s\S]*^## If /m);
  });

  it.for(TERMS)('defines "%s" in the concepts', (term) => {
    expect(read('docs/concepts.md').match(new RegExp(`\\*\\*${term}s?\\*\\*`, 'g'))).toHaveLength(1);
  });

  it.for([
    ['point-in-time', 'backups'],
    ['WAL', 'backups'],
    ['RPO', 'restore'],
    ['CRD', 'operator'],
    ['cgroup', 'pods'],
    ['rootless', 'rootless'],
    ['permission', 'compatibility'],
    ['RBAC', 'compatibility'],
    ['switchover', 'data-policies'],
    ['split brain', 'faults'],
    ['egress', 'network'],
    ['exit code', 'reference/cli'],
  ])('answers a search for "%s" with docs/%s.md', ([term, page]) => {
    expect(read(`docs/${page}.md`).toLowerCase()).toContain(term.toLowerCase());
  });

  const simulations = blocks.filter(({ text }) => text.startsWith('$ perdure simulate '));
  it('shows several simulations', () => expect(simulations.length).toBeGreaterThan(2));

  it.for(simulations)('shows what simulation %$ prints', async ({ text }) => {
    const [command, ...lines] = text.trimEnd().split('\n');
    // UIDs change whenever a run draws one more random number.
    const plain = (line) => line.trimEnd().replace(/[0-9a-f-]{36}/g, 'UID');
    const output = new Set((await printed(words(command).slice(2))).split('\n').map(plain));
    const missing = lines.map(plain).filter((line) => !['', '…'].includes(line.trim()) && !output.has(line));
    expect([command, missing]).toEqual([command, []]);
  });

  it('shows what check prints', async () => {
    const [manifest, shown] = ['yaml', 'console'].map(
      (wanted) => blocks.find(({ page, language }) => page === 'docs/check.md' && language === wanted).text,
    );
    const folder = mkdtempSync(join(tmpdir(), 'perdure-manual-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'db.yaml'), manifest);
    const output = await printed(['check', '-f', join(folder, 'db.yaml')]);
    expect(`$ perdure check -f db.yaml\n${output.replace(/[^\s(]*db\.yaml/, 'db.yaml')}`).toBe(shown);
  });

  it('shows a test that runs', async () => {
    const { text } = blocks.find(({ page, language }) => page === 'docs/testing.md' && language === 'ts');
    const AsyncFunction = (async () => {}).constructor;
    const body = text.replace(/^import .*$/m, '');
    await new AsyncFunction('resources', 'startCluster', 'yaml', body)(resources, startCluster, LEDGER);
  });

  it('shows files that Perdure reads', () => {
    const yaml = (page) => blocks.find((block) => block.page === page && block.language === 'yaml').text;
    const { images, registries } = parseImagesFile(yaml('docs/images.md'), 'images.yaml');
    expect([images.length, Object.keys(registries)]).toEqual([1, ['docker.io', '127.0.0.1:5000']]);
    expect(readScenario(parse(yaml('docs/simulate.md')), 'scenario.yaml').steps).toHaveLength(4);
  });
});
