import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { type Programs, perdurePrograms, startApiServer, upstreamPrograms } from '../api-server.ts';
import { Campaign, prepare } from './campaign.ts';
import { readCatalog } from './catalog.ts';
import { LEVELS } from './compare.ts';
import { Connection } from './connection.ts';
import { showReport } from './report.ts';
import { fieldNames } from './shapes.ts';

const options = new Command('npm run differential:api --')
  .description('send the same generated requests to Perdure and to kube-apiserver, and report the differences')
  .requiredOption('--upstream <directory>', 'directory with etcd and kube-apiserver')
  .option('--requests <count>', 'number of requests to compare', Number, 10_000)
  .option('--seed <number>', 'seed of the run (default: random)', Number)
  .option('--kinds <pattern>', 'only the kinds that match this regular expression', '.*')
  .option('--boost <factor>', 'make rare parameters, headers and edits this many times as likely', Number, 1)
  .option('--focus <path>', 'aim most edits at the fields below this path, such as metadata', '')
  .option('--case <seed>', 'replay one case from a report', Number)
  .option('--shrink <groups>', 'number of groups whose example is shrunk, most serious first', Number, 20)
  .parse()
  .opts<{
    upstream: string;
    requests: number;
    seed?: number;
    kinds: string;
    boost: number;
    focus: string;
    case?: number;
    shrink: number;
  }>();

/** Generated webhooks and policies are stored, and must not act on the requests of other cases. */
const FLAGS = [
  '--disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook,MutatingAdmissionPolicy,ValidatingAdmissionPolicy',
  '--enable-priority-and-fairness=false',
  '--etcd-compaction-interval=0',
];

const directory = mkdtempSync(join(tmpdir(), 'perdure-differential-'));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
const start = (name: string, programs: Programs) =>
  startApiServer({
    programs,
    directory: join(directory, name),
    etcdFlags: ['--unsafe-no-fsync', '--log-level=error'],
    apiServerFlags: FLAGS,
    env: { GOGC: '400' },
  });
const [upstream, perdure] = await Promise.all([
  start('upstream', upstreamPrograms(options.upstream)),
  start('perdure', perdurePrograms(import.meta.dirname)),
]);
const servers = { upstream: new Connection(upstream), perdure: new Connection(perdure) };
await prepare(servers);
const wanted = new RegExp(`^(${options.kinds})$`);
const resources = (await readCatalog(servers.upstream)).filter(({ kind }) => wanted.test(kind));
if (resources.length === 0) throw new Error(`upstream serves no kind that matches --kinds ${options.kinds}`);

const seed = options.seed ?? randomInt(2 ** 32);
console.log(`seed ${seed}, kube-apiserver ${(await servers.upstream.get('/version')).gitVersion}`);
const campaign = new Campaign(servers, options);
const { tally } = campaign;
// SIGUSR2 ends the run early with a report.
process.on('SIGUSR2', () => {
  campaign.interrupted = true;
});
if (options.case === undefined) {
  await campaign.run(resources, seed, options.requests, ({ apiVersion, kind }) => {
    console.error(`${Math.round(performance.now() / 1000)} s, ${tally.requests} requests: ${apiVersion} ${kind}`);
  });
} else for (const resource of resources) await campaign.runCase(resource, options.case);
for (const group of LEVELS.flatMap((level) => tally.at(level)).slice(0, options.shrink)) {
  await campaign.shrinkExample(group);
}

const fields = fieldNames(
  resources.flatMap((resource) => [resource, ...resource.subresources].flatMap(({ shape }) => shape ?? [])),
);
console.log(showReport(tally));
console.log(`edited ${campaign.fields.size} of the ${fields.size} fields of ${resources.length} resources`);
await Promise.all([upstream.stop(), perdure.stop()]);
rmSync(directory, { recursive: true, force: true });
process.exitCode = tally.failed ? 1 : 0;
