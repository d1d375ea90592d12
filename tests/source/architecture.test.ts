import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';

/** A folder imports only from folders above its own (ARCHITECTURE.md, code map). */
const LAYERS: Readonly<Record<string, readonly string[]>> = (() => {
  const order = [
    'base',
    'host',
    'schema',
    'api',
    'store',
    'apiserver',
    'client',
    'controllers',
    'scheduler',
    'node',
    'dns',
    'proxy',
    'operations',
    'report',
    'cluster',
    'simulator',
    'ui',
    'testing',
    'drill',
    'cli',
  ];
  const forbidden: Record<string, readonly string[]> = {
    store: ['schema', 'api'],
    apiserver: [],
    client: ['store'],
    controllers: ['store', 'apiserver'],
    scheduler: ['store', 'apiserver', 'controllers'],
    node: ['store', 'controllers', 'scheduler'],
    dns: ['store', 'apiserver', 'controllers', 'scheduler', 'node'],
    proxy: ['store', 'apiserver', 'controllers', 'scheduler', 'node', 'dns'],
    report: ['store', 'apiserver', 'client', 'controllers', 'scheduler', 'node', 'dns', 'proxy'],
    operations: ['store', 'apiserver', 'controllers', 'scheduler', 'node', 'dns', 'proxy'],
  };
  return Object.fromEntries(
    order.map((layer, index) => [
      layer,
      order.slice(0, index + 1).filter((other) => !(forbidden[layer] ?? []).includes(other)),
    ]),
  );
})();

/** Single files that may reach further, each with the reason. */
const ALLOWED: Readonly<Record<string, string>> = {
  'schema/structure.ts -> api': 'the generated facts are data without behaviour',
  'client/local.ts -> apiserver': 'the in-process transport stands on the verbs of the server',
  'operations/operator/keys.ts -> cluster': 'only the function that issues a certificate, which knows no cluster',
  'operations/operator/install/objects.ts -> ..': 'the example manifests, as text, so that they have one source',
  'operations/operator/install/values.ts -> ..': "the chart's default values, likewise",
  'operations/operator/install/monitoring.ts -> ..': 'the alert rules, likewise',
  'operations/protect/backup-objects.ts -> ..': 'the example permissions of backups, likewise',
  'operations/workload/job-rules.ts -> ..': 'the example Role of backups, likewise',
  'node -> apiserver': 'only the NodeEndpoint contract, which the agent implements',
};

/** Time, chance and the outside world come through these doors only. */
const ADAPTERS = [
  /^base\/(clock|random)\.ts$/,
  /^host\//,
  /^store\/backends\/lmdb/,
  /^apiserver\/(http|listener)/,
  /^apiserver\/streaming\//,
  /^client\/(http|kubeconfig)/,
  /^node\/runtimes\/process\//,
  /^node\/adapters\//,
  /^node\/images\//,
  /^dns\/(server|adapters\/)/,
  /^proxy\/adapters\//,
  /^operations\/backup\/(stores|age|direct\/agent)\//,
  /^operations\/members\/certificates\/handshake\.ts$/,
  /^operations\/operator\/(keys|metrics-server|registration|run|webhook-server)\.ts$/,
  /^cluster\//,
  /^ui\//,
  /^cli\//,
  /^testing\//,
];
const OUTSIDE: readonly (readonly [RegExp, string])[] = [
  [/\bDate\.now\(/, 'Date.now'],
  [/\bnew Date\(\)/, 'new Date()'],
  [/\bMath\.random\(/, 'Math.random'],
  [/(?<![.\w])setTimeout\(/, 'setTimeout'],
  [/(?<![.\w])setInterval\(/, 'setInterval'],
  [/(?<![.\w])setImmediate\(/, 'setImmediate'],
  [/\bprocess\.(env|hrtime|cwd)\b/, 'process'],
  [/\brandom(Bytes|UUID|Int|FillSync)\(/, 'crypto random'],
  [
    /^import (?!type\b).*from 'node:(fs|fs\/promises|net|tls|dgram|child_process|http|https|http2|os)'/m,
    'outside world module',
  ],
];

const DATABASE_NAME =
  /postgres|psql|\bpg_|patroni|mysql|mariadb|galera|redis(?!cover|trib)|valkey|sentinel|mongo|kafka|cassandra|elasticsearch|opensearch|rabbitmq|zookeeper|etcd/i;
/** Comments, the sources of rules, and a product's name within a sentence. */
const PROSE =
  /^\s*\/\*[\s\S]*?\*\/|(^|\s)\/\/ .*|^\s*(text|source):\s+['"].*|(?<=['"`].* |['"`](?=\w+ ))(PostgreSQL|Patroni|MySQL|MariaDB|Redis|Sentinel|MongoDB|Kafka|psql(?=\. ))\b|^\s*harm: .*/gm;
/** The forms in which a profile declares its backup and its log. The engine sees `BackupMethod` and `LogMethod`. */
const BACKUP_FORM =
  /\b(BackupProfile|BackupDriver|LogCommands|LogDriver|([cC]luster|[sS]harded|physical)Backup)\b|rofile[?!]?\.backup\b|\bbackup\b[^{}]*\} = [\w.]*profile\b|\b(spec|options)\.physical\b|\/log\/(cursors|positions|branch)\.ts/;
/** The forms in which a profile declares its queries. The engine sees what `driverOf` returns. */
const QUERY_FORM =
  /rofile[?!]?\.(driver|derive|reports)\b|\b(driver|derive|reports)\b[^{}]*\} = [\w.]*profile\b|\/declared\.ts/;

const src = resolve(import.meta.dirname, '../../src');
function programs(folder: string): string[] {
  return readdirSync(folder).flatMap((name) => {
    const path = join(folder, name);
    if (name === 'node_modules') return [];
    return statSync(path).isDirectory() ? programs(path) : /\.(tsx?|mjs|js)$/.test(name) ? [path] : [];
  });
}
const sources = programs(src).filter((path) => /\.tsx?$/.test(path) && !path.endsWith('.test.ts'));
const files = sources.map((path) => ({ path, name: relative(src, path), text: readFileSync(path, 'utf8') }));
const layerOf = (name: string): string => (name.includes('/') ? name.slice(0, name.indexOf('/')) : '');

describe('architecture', () => {
  it('imports only from layers above', () => {
    const breaches: string[] = [];
    for (const file of files) {
      const layer = layerOf(file.name);
      const allowed = LAYERS[layer];
      if (allowed === undefined) continue;
      for (const match of file.text.matchAll(/(?:from|import\()\s*'(\.[^']+)'/g)) {
        const target = relative(src, resolve(dirname(file.path), match[1]!));
        const other = layerOf(target);
        if (other === '' || allowed.includes(other)) continue;
        if (`${file.name} -> ${other}` in ALLOWED || `${layer} -> ${other}` in ALLOWED) continue;
        breaches.push(`${file.name} imports ${target}: ${layer} must not know ${other}`);
      }
    }
    expect(breaches).toEqual([]);
  });

  it('has no cycle between the folders of src/operations', () => {
    const order = [
      'base',
      'crds',
      'databases',
      'members',
      'accounts',
      'policy',
      'why',
      'check',
      'monitor',
      'workload',
      'custody',
      'movers',
      'backup',
      'failover',
      'changes',
      'recovery',
      'growth',
      'schedules',
      'operator',
      'jobs',
      'protect',
      '',
    ];
    // Secrets are masked in base/, which needs the patterns of this one file.
    const rank = (name: string) =>
      name === 'operations/databases/command-lines.ts' ? 0 : order.indexOf(layerOf(name.slice('operations/'.length)));
    const inside = files.filter(({ name }) => name.startsWith('operations/'));
    expect(inside.filter(({ name }) => rank(name) < 0).map(({ name }) => name)).toEqual([]);
    const breaches = inside.flatMap(({ path, name, text }) =>
      [...text.matchAll(/(?:from|import\()\s*'(\.[^']+)'/g)]
        .map((match) => relative(src, resolve(dirname(path), match[1]!)))
        .filter((target) => target.startsWith('operations/') && rank(target) > rank(name))
        .map((target) => `${name} imports ${target}`),
    );
    expect(breaches).toEqual([]);
  });

  it('has no import cycle in src/operations/backup, not even of types', () => {
    const imports = new Map(
      files
        .filter(({ name }) => name.startsWith('operations/backup/'))
        .map(({ path, name, text }) => [
          name,
          [...text.matchAll(/(?:from|import\()\s*'(\.[^']+)'/g)].map(([, target]) =>
            relative(src, resolve(dirname(path), target!)),
          ),
        ]),
    );
    const visited = new Set<string>();
    const cyclesFrom = (name: string, trail: readonly string[]): readonly string[] => {
      if (trail.includes(name)) return [[...trail.slice(trail.indexOf(name)), name].join(' -> ')];
      if (visited.has(name)) return [];
      visited.add(name);
      return (imports.get(name) ?? []).flatMap((target) => cyclesFrom(target, [...trail, name]));
    };
    expect([...imports.keys()].flatMap((name) => cyclesFrom(name, []))).toEqual([]);
  });

  it.each([
    ['the names of databases', DATABASE_NAME, []],
    ['the kinds of backup', BACKUP_FORM, []],
    ['the kinds of profile', QUERY_FORM, ['members/declared.ts', 'members/driver.ts']],
  ])('keeps %s out of the engine', (_, pattern, compilers) => {
    const naming = files
      .filter(({ name }) => /^operations\/(?!databases\/|.*testing\/)/.test(name))
      .filter(({ text }) => pattern.test(text) && pattern.test(text.replace(PROSE, '')));
    expect(naming.map(({ name }) => name.slice('operations/'.length)).sort()).toEqual(compilers);
  });

  it('lets only custody/effects.ts delete, evict, scale to zero or wipe in backups and changes', () => {
    const effects = /[cC]lient\s*\.delete\(|'eviction', |spec: \{[^}]*replicas: 0\b|rm -rf \{\}/;
    const acting = files.filter(
      ({ name, text }) => /^operations\/(backup|changes|custody|movers|workload)\//.test(name) && effects.test(text),
    );
    expect(acting.map(({ name }) => name)).toEqual(['operations/custody/effects.ts']);
  });

  it('gives the page of perdure ui nothing but types from perdure/operations', () => {
    const breaches = files
      .filter(({ name }) => name.startsWith('ui/page/'))
      .flatMap(({ path, name, text }) =>
        [...text.matchAll(/^import (type )?[^;]*?'(\.[^']+)';/gm)]
          .map(([, type = '', target]) => `${type}${relative(src, resolve(dirname(path), target!))}`)
          .filter((target) => !/^(type )?(ui\/page\/|ui\/protocol|report\/)|^type operations\/index/.test(target))
          .map((target) => `${name} imports ${target}`),
      );
    expect(breaches).toEqual([]);
  });

  it('takes time, chance and the outside world through the adapters only', () => {
    const breaches: string[] = [];
    for (const file of files) {
      if (ADAPTERS.some((adapter) => adapter.test(file.name))) continue;
      const code = file.text.replace(/\/\*[\s\S]*?\*\/|(?<!:)\/\/.*$/gm, '');
      for (const [pattern, what] of OUTSIDE) if (pattern.test(code)) breaches.push(`${file.name} uses ${what}`);
    }
    expect(breaches).toEqual([]);
  });

  it('asks about the operating system only in src/host, and in the code that runs real pods', () => {
    const linuxOnly =
      /^(host|drill|node\/(adapters|runtimes\/process)|cluster\/(doctor|egress|faults|service|throwaway))\/|^cluster\/project-quota/;
    const asking = files.filter(({ text }) => /process\.(platform|getuid|kill)\b|['`]\/proc\/\S+['`][,)]/.test(text));
    expect(asking.map(({ name }) => name).filter((name) => !linuxOnly.test(name))).toEqual([]);
  });

  it('loads the words of `kubectl explain` only for who asks', () => {
    const importers = (target: RegExp, how: RegExp): string[] =>
      files
        .filter(
          ({ name, text }) => !target.test(name) && [...text.matchAll(how)].some((match) => target.test(match[1]!)),
        )
        .map(({ name }) => name);
    const statically = /from\s*'(\.[^']+)'/g;
    const values = /^import (?!type\b)[^;]*from\s*'(\.[^']+)'/gm;
    expect(importers(/api\/descriptions\/[\w-]+\.ts$/, statically)).toEqual(['apiserver/http/open-api.ts']);
    expect(importers(/(^|\/)open-api\.ts$/, values)).toEqual([]);
    expect(importers(/(^|\/)open-api\.ts$/, /import\('(\.[^']+)'\)/g)).toEqual(['apiserver/http/non-resource.ts']);
  });

  it('loads controllers, nodes and causes only once the API answers', () => {
    const texts = new Map(files.map(({ path, text }) => [path, text]));
    const loaded = new Set<string>();
    const load = (path: string): void => {
      if (loaded.has(path)) return;
      loaded.add(path);
      for (const [, target] of texts.get(path)?.matchAll(/^(?:import|export|\}) (?!type\b)[^;]*?from '(\.[^']+)'/gm) ??
        [])
        load(resolve(dirname(path), target!));
    };
    for (const entry of ['cli/main.ts', 'cluster/cluster.ts']) load(join(src, entry));
    const early = [...loaded].map((path) => relative(src, path));
    expect(early).toContain('apiserver/server.ts');
    expect(
      early.filter((name) =>
        /^(controllers|scheduler|simulator)\/|\/why\/causes\/|\/agent-manager|\/databases\/day-two/.test(name),
      ),
    ).toEqual([]);
  });

  // V8 makes a hidden class for each of them and places the function among the old objects, where it keeps all it can reach
  // alive through every small collection: a finished world of the simulator, or the connection of a watch.
  it('has no getters in object literals', () => {
    const once = /^api\/core\/service-account\.ts$/;
    const literal = /^ {4,}(get|set) \w+\(/m;
    expect(files.filter(({ name, text }) => !once.test(name) && literal.test(text)).map(({ name }) => name)).toEqual(
      [],
    );
  });

  it('cites only pages that a reader has', () => {
    const root = resolve(src, '..');
    const pages = files.flatMap(({ name, text }) =>
      [...text.matchAll(/[\w./-]+\.md\b/g)]
        .filter(([page]) => !existsSync(join(root, page)) && !existsSync(join(root, 'docs', page)))
        .map(([page]) => `${name} cites ${page}`),
    );
    expect(pages).toEqual([]);
  });

  it('has no file that imports a missing one', () => {
    const missing = files.flatMap((file) =>
      [...file.text.matchAll(/from\s*'(\.[^']+)'/g)]
        .map((match) => resolve(dirname(file.path), match[1]!.replace('?raw', '')))
        .filter((path) => !existsSync(path))
        .map((path) => `${file.name} -> ${relative(src, path)}`),
    );
    expect(missing).toEqual([]);
  });

  it('exports only what another file names', () => {
    const users = new Map<string, number>();
    for (const path of ['src', 'tests', 'examples', 'bench', 'tools'].flatMap((name) =>
      programs(join(src, '..', name)),
    ))
      for (const word of new Set(readFileSync(path, 'utf8').match(/[\w$]+/g)))
        users.set(word, (users.get(word) ?? 0) + 1);
    const dead = files
      // Written by a generator; offered to tests of users as `resources`.
      .filter(({ name }) => !name.includes('/generated/') && name !== 'client/resources.ts')
      .flatMap(({ name, text }) =>
        [...text.matchAll(/^export (?:abstract |async )*(?:const|function\*?|class|interface|type) ([\w$]+)/gm)]
          .filter(([, word]) => users.get(word!) === 1)
          .map(([, word]) => `${name}: ${word}`),
      );
    expect(dead).toEqual([]);
  });
});
