// The package that pods load, without the checkout's node_modules, against imitated clouds on loopback.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageArchive } from '../../src/node/images/assemble/package-files.ts';
import { AGENT_IMAGE } from '../../src/operations/movers/mover.ts';
import { jsonAnswer, type Layer, startFront } from '../rig/clouds/front.ts';
import {
  AZURE_TOKEN,
  azureIdentity,
  CLIENT_SECRET,
  entra,
  GOOGLE_TOKEN,
  googleFederation,
  googleSts,
  subjectToken,
} from '../rig/clouds/sign-in.ts';
import { fromConda } from '../rig/images/releases.ts';
import { root } from '../rig/paths.ts';
import { start } from '../rig/process.ts';
import { PrivateCa } from '../rig/servers/private-ca.ts';
import { listening } from '../rig/servers/proxies.ts';

const home = mkdtempSync(join(tmpdir(), 'perdure-libraries-'));
const PACKAGE = join(home, 'usr/local/lib/node_modules/perdure');
const ca = new PrivateCa();
const nodeOfPods = fromConda(`nodejs=${/node:(\d+)/.exec(AGENT_IMAGE)[1]}`, 'node');
const jsonIn = (path: string) => JSON.parse(readFileSync(join(root, path), 'utf8'));

beforeAll(() => {
  execFileSync('tar', ['-xC', home], { input: packageArchive(root) });
  writeFileSync(join(home, 'ca'), ca.certificate);
});
afterAll(() => rmSync(home, { recursive: true }));

/** An empty bucket of each cloud, and a metadata service. No variable leads anywhere else. */
async function setUp(node: string, directory: string) {
  const [tokens, metadataRequests] = [new Set<string>(), []];
  const bucket: Layer = ({ url, headers }, next) => {
    if (url.pathname === '/v1/token') return next();
    tokens.add(/(Bearer |Credential=)([^/]+)/.exec(headers.authorization)[2]);
    const xml = {
      status: 200,
      headers: { 'content-type': 'application/xml' },
      body: '<EnumerationResults><Blobs/></EnumerationResults>',
    };
    return url.pathname.startsWith('/storage/') ? jsonAnswer({}) : xml;
  };
  const { origin, close } = await startFront(ca, [entra, subjectToken, bucket, googleSts]);
  onTestFinished(close);
  const service = createServer(({ url }, response) => {
    metadataRequests.push(url);
    const ofAws = { AccessKeyId: 'instance', SecretAccessKey: 's', Token: 't', Expiration: '2099-01-01T00:00:00Z' };
    const token = JSON.stringify({ ...ofAws, access_token: 'instance', expires_in: 9000, expires_on: '4000000000' });
    response
      .writeHead(200, { 'metadata-flavor': 'Google', 'content-type': 'application/json' })
      .end(/api\/token$|\/$/.test(url) ? 'role' : token);
  });
  const metadata = `http://127.0.0.1:${await listening(service)}`;
  const variables = {
    ...{ HOME: home, PATH: home, AWS_CA_BUNDLE: join(home, 'ca'), PERDURE_CA_BUNDLE: join(home, 'ca') },
    ...{ AWS_ENDPOINT_URL: origin, AWS_EC2_METADATA_SERVICE_ENDPOINT: metadata },
    ...{ AZURE_STORAGE_ACCOUNT: 'account', AZURE_STORAGE_SERVICE_ENDPOINT: `${origin}/account` },
    ...{ AZURE_AUTHORITY_HOST: origin, AZURE_POD_IDENTITY_AUTHORITY_HOST: metadata },
    ...{ PERDURE_GCS_ENDPOINT: origin, GCE_METADATA_HOST: metadata },
  };
  /** Returns the error, or else the token with which the bucket was listed. */
  async function list(store: string, env = {}): Promise<string> {
    tokens.clear();
    const assignments = Object.entries({ ...variables, ...env }).map((each) => each.join('='));
    const { stderr } = await start([
      'env',
      '-i',
      ...assignments,
      node,
      join(directory, 'bin/perdure'),
      'backup',
      'list',
      store,
    ]).done;
    return stderr || [...tokens].join();
  }
  return { origin, list, metadataRequests };
}

describe.for([
  ['the command', process.execPath, root],
  ["a pod's package, on its Node.js", nodeOfPods, PACKAGE],
])('%s', ([, node, directory]) => {
  it.skipIf(node === null)('signs in without a key', async () => {
    const { origin, list, metadataRequests } = await setUp(node, directory);
    const azure = azureIdentity(origin, home);
    expect(await list('az://b', azure)).toBe(AZURE_TOKEN);
    expect(await list('az://b', { ...azure, AZURE_FEDERATED_TOKEN_FILE: '', AZURE_CLIENT_SECRET: CLIENT_SECRET })).toBe(
      AZURE_TOKEN,
    );
    expect(await list('gs://b', googleFederation(origin, home))).toBe(GOOGLE_TOKEN);
    expect(metadataRequests).toEqual([]);
  });

  it.skipIf(node === null).for(['s3://b', 'az://b', 'gs://b'])(
    'uses the metadata service for %s only if asked to',
    async (store) => {
      const { list, metadataRequests } = await setUp(node, directory);
      expect([await list(store), metadataRequests]).toEqual([expect.stringContaining('no credentials found'), []]);
      expect(await list(store, { PERDURE_INSTANCE_CREDENTIALS: 'true' })).toBe('instance');
    },
  );
});

it('bundles and installs only packages that support Node.js 20', () => {
  const bundled = jsonIn('dist/libraries/packages.json');
  const shipped = Object.entries(jsonIn('package-lock.json').packages).filter(
    ([path, { dev, version }]) => !dev || bundled.includes(`${path.split('node_modules/').at(-1)}@${version}`),
  );
  expect(shipped.filter(([, { engines }]) => Number(/\d+/.exec(engines?.node)) > 20)).toEqual([]);
  expect(shipped.filter(([path, { dev }]) => !dev && /@aws|@smithy|@azure|google/.test(path))).toEqual([]);
});
