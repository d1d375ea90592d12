import { randomBytes, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { SECRETS } from '../../client/resources.ts';
import { ManualClock } from '../../client/testing/manual-clock.ts';
import { issue } from '../../cluster/pki/certificate.ts';
import { startCluster, type TestCluster } from '../../testing/index.ts';
import { TOKEN_LIFETIME_MS } from './caller-token.ts';
import { VALIDATING as CONFIGURATIONS, WEBHOOK } from './configuration.ts';
import { serveWebhook } from './webhook-server.ts';

const DAY_MS = 86_400_000;
const KEYS = [{ ...SECRETS, namespace: 'default' }, 'perdure-operator-webhook'] as const;
const HOOK = {
  name: 'members.perdure.dev',
  admissionReviewVersions: ['v1'],
  sideEffects: 'None',
  clientConfig: { url: 'https://127.0.0.1/' },
};
const eventually = (holds: () => unknown) => vi.waitFor(holds, 20_000);

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await startCluster({ listen: true });
  await cluster.client.create(CONFIGURATIONS, { metadata: { name: WEBHOOK }, webhooks: [HOOK] });
  await cluster.apply(
    readFileSync(new URL('../../../charts/perdure-operator/definitions/data-policy.yaml', import.meta.url), 'utf8'),
  );
  await addPolicy('db');
});
const addPolicy = (name: string) =>
  cluster.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name }, spec: {} });
const registeredPath = async (): Promise<string> =>
  new URL((await cluster.client.get(CONFIGURATIONS, WEBHOOK)).webhooks[0].clientConfig.url).pathname;
afterEach(() => cluster.stop());

const bundle = async (): Promise<string> =>
  atob((await cluster.client.get(CONFIGURATIONS, WEBHOOK)).webhooks[0].clientConfig.caBundle ?? '');

async function serve(clock: ManualClock, validate: () => Promise<object> = async () => ({})) {
  let told = '';
  const end = await serveWebhook({
    ...{ client: cluster.client, clock, namespace: 'default', port: 0, validate },
    mutate: () => ({}),
    log(line) {
      told += `${line}\n`;
    },
  });
  onTestFinished(end);
  const ask = async (pod: string, ca?: string, path?: string) => {
    await clock.settle();
    const url = `https://127.0.0.1:${/on port (\d+)/.exec(told)![1]}${path ?? (await registeredPath())}?timeout=5s`;
    const review = {
      request: {
        uid: '1',
        namespace: 'default',
        resource: { resource: 'pods' },
        oldObject: { metadata: { name: pod } },
      },
    };
    const outgoing = request(url, { method: 'POST', agent: false, ca: ca ?? (await bundle()) });
    const [reply] = await once(outgoing.end(JSON.stringify(review)), 'response');
    const until = Date.parse(reply.socket.getPeerCertificate().valid_to);
    return { until, ...JSON.parse(await text(reply)).response };
  };
  const statusAt = async (path: string) => {
    const url = `https://127.0.0.1:${/on port (\d+)/.exec(told)![1]}${path}`;
    const [reply] = await once(request(url, { agent: false, ca: await bundle() }).end(), 'response');
    return reply.resume().statusCode;
  };
  return { ask, end, statusAt };
}

it('refuses what it fails to judge, where a policy has a say', async () => {
  const { ask } = await serve(new ManualClock(Date.now()), () => Promise.reject(new Error('etcd is slow')));
  expect(await ask('db-0')).toMatchObject({
    allowed: false,
    status: { code: 429, message: expect.stringContaining('etcd is slow') },
  });
  expect(await ask('db-1-0')).toMatchObject({ allowed: true });
});

it('stays alive, but not ready, without the API server', async () => {
  const { statusAt } = await serve(new ManualClock(Date.now()));
  vi.spyOn(cluster.client, 'list').mockRejectedValue(new Error('down'));
  expect([await statusAt('/livez'), await statusAt('/readyz')]).toEqual([200, 400]);
});

it('knows of a policy that no watch has delivered', async () => {
  vi.spyOn(cluster.client, 'watch').mockReturnValue(() => {});
  const { ask } = await serve(new ManualClock(Date.now()), async () => ({ response: { allowed: false } }));
  expect(await ask('new-0')).toMatchObject({ allowed: true });
  await addPolicy('new');
  expect(await ask('new-0')).toMatchObject({ allowed: false });
});

it('does nothing for a caller without the current token', async () => {
  const clock = new ManualClock(Date.now());
  const validate = vi.fn(async () => ({ response: { allowed: true } }));
  const { ask } = await serve(clock, validate);
  const first = await registeredPath();
  const denied = { allowed: false, status: { message: expect.stringContaining('could not authenticate') } };
  for (const path of ['/', first.replace(/[0-9a-f]{32}$/, '0'.repeat(32))])
    expect(await ask('db-0', undefined, path)).toMatchObject(denied);
  expect(validate).not.toHaveBeenCalled();
  expect(await ask('db-0', undefined, first)).toMatchObject({ allowed: true });
  await eventually(async () => {
    await clock.advance(TOKEN_LIFETIME_MS / 10);
    expect(await registeredPath()).not.toBe(first);
    expect(await registeredPath()).toMatch(/^\/if-this-call-fails\/run-perdure-operator-status\/caller\//);
  });
  expect(await ask('db-0')).toMatchObject({ allowed: true });
  await clock.advance(TOKEN_LIFETIME_MS / 5);
  expect(await ask('db-0', undefined, first)).toMatchObject(denied);
});

it('refuses before the API server gives up, even while it ends', async () => {
  const clock = new ManualClock(Date.now());
  const never = vi.fn(() => new Promise<object>(() => {}));
  const { ask, end } = await serve(clock, never);
  const asked = ask('db-0');
  await eventually(() => expect(never).toHaveBeenCalled());
  const ended = end();
  await clock.advance(4500);
  expect(await asked).toMatchObject({ allowed: false });
  await ended;
});

it('renews its certificate so that the old bundle and the new take either', async () => {
  const clock = new ManualClock(Date.now() - 340 * DAY_MS);
  const both = await Promise.all([serve(clock), serve(clock)]);
  const [before, { data }] = await Promise.all([bundle(), cluster.client.get(...KEYS)]);
  vi.spyOn(clock, 'now').mockImplementation(Date.now);
  await clock.advance(3_600_000);
  await eventually(async () => {
    for (const { ask } of both) expect((await ask('db-0', before)).until).toBeGreaterThan(Date.now() + 360 * DAY_MS);
    expect(await bundle()).not.toBe(before);
  });
  expect(new X509Certificate(atob(data['tls.crt'])).verify(new X509Certificate(await bundle()).publicKey)).toBe(true);
});

it('puts back a bundle that was wiped, and serves keys of others as they are', async () => {
  const { ask } = await serve(new ManualClock(Date.now()));
  await cluster.client.patch(CONFIGURATIONS, WEBHOOK, 'merge', { webhooks: [HOOK] });
  await eventually(() => ask('db-0'));
  const around = { nowMs: Date.now(), serial: randomBytes(16) };
  const authority = issue({ commonName: 'ours', use: 'authority', days: 2 }, null, around);
  const put = (host: string) => {
    const { certificate, key } = issue(
      { commonName: 'hook', names: [host], use: 'server', days: 2 },
      authority,
      around,
    );
    const stringData = { 'ca.crt': authority.certificate, 'tls.crt': certificate, 'tls.key': key };
    return cluster.client.patch(...KEYS, 'merge', { stringData });
  };
  await put('127.0.0.1');
  await eventually(() => ask('db-0', authority.certificate));
  await eventually(async () => expect(await bundle()).toBe(authority.certificate));
  await put('localhost');
  await expect(serve(new ManualClock(Date.now()))).rejects.toThrow('is not valid for 127.0.0.1');
});
