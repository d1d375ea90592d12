// Drills unsafe configurations and their safe counterparts again and again, and prints how often each lost writes.
// Usage, as root: node tests/drills/matrix.mjs [--runs 10] [--parallel 3] [--reports DIR] [--etcd DIRS] [CONFIGURATION…]
// --etcd lists the directories with etcd and etcdctl, as PATH does.
// With --reports, each report is kept, and runs that are already there are not repeated.
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { CONFIGURATIONS } from './configurations.mjs';

const text = (fallback) => ({ type: 'string', default: fallback });
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { runs: text('10'), parallel: text('3'), reports: { type: 'string' }, etcd: text('/usr/bin') },
});
const names = positionals.length > 0 ? positionals : Object.keys(CONFIGURATIONS);
const unknown = names.find((name) => !Object.hasOwn(CONFIGURATIONS, name));
if (unknown) throw new Error(`there is no configuration ${unknown}`);
const runs = Number(values.runs);
const directory = values.reports ?? mkdtempSync(join(tmpdir(), 'perdure-matrix-'));
mkdirSync(directory, { recursive: true });

const etcdPath = values.etcd.split(':');
const images = join(directory, 'images.yaml');
const entries = [
  { match: 'mariadb', command: ['/usr/sbin/mariadbd'], path: ['/usr/sbin'] },
  {
    match: 'quay.io/coreos/etcd',
    command: [join(etcdPath[0], 'etcd')],
    path: etcdPath,
    expose: etcdPath.map((each) => dirname(each)),
  },
];
writeFileSync(images, JSON.stringify({ images: entries }));

function drill(name) {
  const { objects, flags } = CONFIGURATIONS[name];
  const args = [
    'drill',
    '-f',
    '-',
    '-o',
    'json',
    '--images',
    images,
    '--data-dir',
    join(directory, 'no-images'),
    ...flags,
  ];
  const child = spawn(process.execPath, [join(import.meta.dirname, '../../bin/perdure'), ...args]);
  child.stdin.end(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr']) child[stream].on('data', (chunk) => (output[stream] += chunk));
  return new Promise((resolve) =>
    child.on('close', () => resolve(output.stdout || JSON.stringify({ result: 'error', error: output.stderr }))),
  );
}

const reports = new Map(names.map((name) => [name, []]));
const queue = Array.from({ length: runs }, (_, run) => names.map((name) => [name, run + 1])).flat();
async function work() {
  while (queue.length > 0) {
    const [name, run] = queue.shift();
    const file = join(directory, `${name}.${run}.json`);
    if (!existsSync(file)) writeFileSync(file, await drill(name));
    const report = JSON.parse(readFileSync(file, 'utf8'));
    reports.get(name).push(report);
    console.error(
      `${name} ${run}: ${report.result}, ${report.writes?.lost ?? '?'} lost, ${Math.round(report.durationMs / 1000)}s`,
    );
  }
}
await Promise.all(Array.from({ length: Number(values.parallel) }, work));

const failsWith = (report, reason) =>
  report.rounds?.some(({ findings }) => findings.some((each) => each.reason === reason));
const namesSetting = (report, setting) =>
  report.rounds?.some(({ settingsToChange }) => settingsToChange.some((each) => each.setting === setting));

console.log('| Configuration | Passed | Failed | With lost writes | Lost per run | Setting named | Acknowledged |');
console.log('|---|--:|--:|--:|--:|--:|--:|');
for (const [name, all] of reports) {
  const { safe, setting } = CONFIGURATIONS[name];
  const count = (matches) => all.filter(matches).length;
  const [passed, failed] = ['passed', 'failed'].map((result) => count((report) => report.result === result));
  const lost = all.map(({ writes }) => writes?.lost ?? 0);
  const range = Math.max(...lost) === 0 ? 0 : `${Math.min(...lost)}–${Math.max(...lost)}`;
  const acknowledged = all.reduce((sum, { writes }) => sum + (writes?.acknowledged ?? 0), 0);
  const named = safe === undefined ? '' : count((report) => namesSetting(report, setting));
  console.log(
    `| ${[name, passed, failed, count((report) => failsWith(report, 'WritesLost')), range, named, acknowledged].join(' | ')} |`,
  );
  if (safe === undefined ? passed < runs : failed < 0.9 * runs) process.exitCode = 1;
}
console.error(`The reports are in ${directory}.`);
