import { mkdirSync, readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { join } from 'node:path';
import { KINDS } from '../../api/index.ts';
import { VERSION } from '../../apiserver/discovery/version.ts';
import { ApiServer, firstAddress } from '../../apiserver/server.ts';
import { systemClock } from '../../base/clock.ts';
import { systemRandom } from '../../base/random.ts';
import { LocalClient } from '../../client/local.ts';
import { exitWithBatchFile } from '../../host/processes.ts';
import { LmdbBackend } from '../../store/backends/lmdb.ts';
import { MemoryStore } from '../../store/memory-store.ts';
import { outerAddresses } from '../addresses.ts';
import { publishApi } from '../api-service.ts';
import { processStats } from '../process-stats.ts';
import { type ApiServerFlags, apiServerFlags } from './api-server-flags.ts';
import { servingPair, tokenIssuer, tokenUsers } from './certificates.ts';
import { followEtcd, linkToEtcd } from './etcd-link.ts';
import { Flags } from './flags.ts';
import type { Planes } from './planes.ts';

const say = (text: string): void => void process.stderr.write(`kube-apiserver: ${text}\n`);

function fail(error: Error): never {
  say(process.env.PERDURE_DEBUG === undefined ? error.message : (error.stack ?? error.message));
  process.exit(1);
}

/**
 * Returns the controllers, scheduler and nodes if PERDURE_ENVTEST asks for them. Otherwise returns null, and the API
 * server runs alone, as in upstream envtest.
 */
async function planesWanted(): Promise<Planes | null> {
  const wanted = process.env.PERDURE_ENVTEST ?? '';
  if (wanted === '') return null;
  if (wanted !== 'cluster') throw new Error(`PERDURE_ENVTEST takes "cluster" or nothing, not "${wanted}"`);
  const { Planes: Wanted } = await import('./planes.ts');
  return new Wanted();
}

async function run(flags: ApiServerFlags): Promise<void> {
  const [link, planes] = await Promise.all([linkToEtcd(flags.etcd), planesWanted()]);
  followEtcd(flags.etcd, link).catch(fail);
  const path = join(link.directory, 'perdure');
  mkdirSync(path, { recursive: true });
  const store = await MemoryStore.open({
    backend: await LmdbBackend.open({ path, sync: false }),
    schedule: systemClock.defer,
    onFailure: fail,
  });
  const clientAuthority = flags.clientAuthorityFile === '' ? '' : readFileSync(flags.clientAuthorityFile, 'utf8');
  const serving = servingPair(flags, systemClock, systemRandom);
  const issuer = tokenIssuer(flags);
  const { host, port, ranges, gates, allowAll, withoutPlugins } = flags;
  // The "kubernetes" Service should point to an externally reachable address, not loopback.
  const address = outerAddresses().find(isIPv4) ?? host;
  const server = new ApiServer({
    store,
    kinds: KINDS,
    clock: systemClock,
    random: systemRandom,
    gates,
    ranges,
    allowAll,
    withoutPlugins,
    advertised: { address, port },
    processStats: () => processStats(systemClock),
    onUnexpected: (error, request) => say(`${request}: ${error instanceof Error ? error.stack : String(error)}`),
    ...(clientAuthority === '' ? {} : { clientAuthority }),
    ...(issuer === null ? {} : { tokenIssuer: issuer }),
    tokens: {
      ...(flags.tokenFile === '' ? {} : tokenUsers(readFileSync(flags.tokenFile, 'utf8'))),
      ...planes?.tokens,
    },
    ...(planes === null ? {} : { nodes: planes.nodes, defaultCrds: planes.defaultCrds }),
  });
  await server.start();
  const client = new LocalClient(server.resources, { name: 'system:apiserver', groups: ['system:masters'] }, 'perdure');
  const { serviceCidr } = ranges;
  await publishApi(
    client,
    { address, port, clusterIP: firstAddress(serviceCidr), serviceRange: serviceCidr },
    systemClock,
  );
  await planes?.start(server, { host, address, port, gates, rootCa: serving.certificate, say });
  await server.listen({
    host,
    port,
    certificate: serving.certificate,
    key: serving.key,
    clientAuthorities: [clientAuthority, planes?.authority ?? ''].filter((text) => text !== ''),
  });
}

// Exit without a graceful shutdown, because the test suite that sent the signal is waiting for the exit. No data is
// lost: each write reaches the kernel before it is acknowledged.
for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => process.exit(0));
exitWithBatchFile();
const given = new Flags(process.argv.slice(2));
if (given.text('version') === 'true') process.stdout.write(`Kubernetes ${VERSION.gitVersion}\n`);
else {
  const flags = ((): ApiServerFlags => {
    try {
      return apiServerFlags(given);
    } catch (error) {
      return fail(error as Error);
    }
  })();
  if (flags.ignored.length > 0)
    say(`ignoring unsupported flags: ${flags.ignored.map((name) => `--${name}`).join(', ')}`);
  run(flags).catch(fail);
}
