import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { JsonRecord } from '../../base/json.ts';
import type { OperationContext } from '../../operations/index.ts';
import { patchBetween, patched } from '../protocol.ts';
import { historyFile } from './history-file.ts';
import { openBrowser } from './open-browser.ts';
import { serveUi, type UiServer } from './server.ts';
import { whatIfRunner } from './what-if.ts';

const VIEW = '/api/view?view=sets';
const directory = mkdtempSync(join(tmpdir(), 'perdure-ui-test-'));
/** Any use of it fails the request with 500. */
const client = {} as OperationContext['client'];
let namespaces = ['private-namespace'];
let server: UiServer;
let authorization: string;

const send = (path: string, headers: OutgoingHttpHeaders = {}, method = 'GET'): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port: server.address.port, path, method, headers }, resolve).on('error', reject).end();
  });

async function refusal(path: string, headers: OutgoingHttpHeaders, method?: string): Promise<number | undefined> {
  const response = await send(path, headers, method);
  if (response.statusCode === 200) response.destroy();
  else expect(await text(response)).not.toContain('private');
  return response.statusCode;
}

const codeOf = (link: string): string => new URL(link).hash.replace('#code=', '');
const redeem = (code: string) => send('/api/session', { authorization: `Bearer ${code}` }, 'POST');

beforeAll(async () => {
  server = await serveUi({
    port: 0,
    monitor: { view: () => ({ status: { connection: 'live', sinceMs: 0, unreadable: [] }, namespaces }) },
    cluster: { context: 'private-context', server: '', reach: '', kubectl: 'kubectl' },
    assets: new Map([['index.html', Buffer.from('the page')]]),
    whatIf: whatIfRunner({ client, queryMembers: false, flags: {}, worker: new URL(import.meta.url) }),
  });
  authorization = `Bearer ${JSON.parse(await text(await redeem(codeOf(server.newLink())))).token}`;
});
afterAll(() => {
  server.close();
  rmSync(directory, { recursive: true });
});

describe('safety', () => {
  it('listens on 127.0.0.1 only', () => {
    expect(server.address.address).toBe('127.0.0.1');
  });

  it('accepts only its own Host, port included', async () => {
    const { port } = server.address;
    expect(await refusal(VIEW, { authorization, host: `localhost:${port}` })).toBe(200);
    for (const host of [`site.example:${port}`, '127.0.0.1', `127.0.0.1:${port + 1}`, `127.0.0.1.site.example:${port}`])
      for (const path of [VIEW, '/']) expect(await refusal(path, { authorization, host }), host).toBe(403);
  });

  it('refuses a foreign Origin, sends no CORS header, and offers no WebSocket', async () => {
    const { port } = server.address;
    for (const origin of ['http://site.example', 'null', `http://127.0.0.1:${port + 1}`])
      expect(await refusal(VIEW, { authorization, origin }), origin).toBe(403);
    const origin = `http://127.0.0.1:${port}`;
    expect(await refusal(VIEW, { authorization, origin })).toBe(200);
    for (const method of ['GET', 'OPTIONS']) {
      const { headers } = (await send('/', { origin }, method)).resume();
      expect(Object.keys(headers).filter((name) => name.startsWith('access-control'))).toEqual([]);
    }
    expect(await refusal(VIEW, { authorization, connection: 'Upgrade', upgrade: 'websocket' })).toBe(405);
  });

  it('gives no data without the token, and trades each code once', async () => {
    const code = codeOf(server.newLink());
    for (const headers of [{}, { authorization: 'Bearer ' }, { authorization: `Bearer ${code}` }])
      for (const path of [VIEW, '/api/what-if', '/api/other']) expect(await refusal(path, headers)).toBe(401);
    expect(await text(await send('/sets/shop/db'))).toBe('the page');
    const statuses = [await redeem(code), await redeem(code), await redeem('')].map((each) => each.resume().statusCode);
    expect(statuses).toEqual([200, 401, 401]);
  });

  it('opens the browser through a private file, not an argument', async () => {
    const [program, record] = [join(directory, 'browser'), join(directory, 'arguments')];
    writeFileSync(program, `#!/bin/sh\nprintf %s "$*" >'${record}'\n`, { mode: 0o700 });
    vi.stubEnv('BROWSER', program);
    const link = server.newLink();
    const remove = openBrowser(link, expect.fail);
    vi.unstubAllEnvs();
    await expect.poll(() => readFileSync(record, 'utf8')).toMatch(/open\.html$/);
    const path = readFileSync(record, 'utf8');
    expect(path).not.toContain(codeOf(link));
    expect([statSync(path).mode & 0o777, readFileSync(path, 'utf8').includes(link)]).toEqual([0o600, true]);
    remove();
  });

  it('takes the token from the header only, and sets no cookie', async () => {
    const token = authorization.slice('Bearer '.length);
    expect(await refusal(`${VIEW}&token=${token}`, { cookie: `token=${token}; authorization=${authorization}` })).toBe(
      401,
    );
    expect((await redeem(codeOf(server.newLink()))).resume().headers['set-cookie']).toBeUndefined();
  });

  it('is no proxy of the API, and takes no writes', async () => {
    expect(await refusal('/api/v1/namespaces/default/secrets', { authorization })).toBe(404);
    for (const query of ['view=constructor', 'view=why&kind=Secret&name=a', 'view=members&namespace=..%2F..&name=a'])
      expect(await refusal(`/api/view?${query}`, { authorization }), query).toBe(400);
    for (const method of ['POST', 'PUT', 'PATCH', 'DELETE'])
      expect(await refusal(VIEW, { authorization }, method)).toBe(405);
    expect(await text(await send('/../../package.json'))).toBe('the page');
  });

  it('lets the page load nothing from elsewhere, parse no string as HTML, and be framed by no site', async () => {
    const policy = String((await send('/')).resume().headers['content-security-policy']).split('; ');
    const required = ["default-src 'none'", "frame-ancestors 'none'", "require-trusted-types-for 'script'"];
    expect(policy).toEqual(expect.arrayContaining(required));
    expect(policy.filter((directive) => !/ '(none|self|script)'$/.test(directive))).toEqual([]);
  });

  it('takes scenario words, never a path', async () => {
    const path = join(directory, 'scenario.yaml');
    writeFileSync(path, 'name: private\nsteps: [{ drain: node-1 }]');
    const statusOf = (scenario: string) =>
      refusal(`/api/what-if?${new URLSearchParams({ namespace: 'shop', scenario })}`, { authorization });
    expect([await statusOf(path), await statusOf('drain node-1')]).toEqual([400, 500]);
  });
});

it('streams only what changed, with control characters replaced', async () => {
  const response = await send(VIEW, { authorization });
  const lines = createInterface(response)[Symbol.asyncIterator]();
  expect(JSON.parse((await lines.next()).value)).toMatchObject({ cluster: { context: 'private-context' } });
  namespaces = ['a\u001b\u202e'];
  expect(JSON.parse((await lines.next()).value)).toEqual({ namespaces: ['a\ufffd\ufffd'] });
  response.destroy();
});

it('patches any frame into any other', () => {
  const key = fc.constantFrom('a', 'b', 'constructor', '__proto__');
  const { frame } = fc.letrec<{ frame: JsonRecord; value: unknown }>((tie) => ({
    frame: fc.dictionary(key, tie('value'), { noNullPrototype: true }),
    value: fc.oneof({ maxDepth: 3 }, fc.nat(2), fc.constant([null, { a: null }]), tie('frame')),
  }));
  const property = fc.property(frame, frame, (before, after) => {
    const patch = JSON.parse(JSON.stringify(patchBetween(before, after)));
    expect(patchBetween(patched(before, patch), after)).toEqual({});
    expect(JSON.stringify(patched(before, patch)).length).toBe(JSON.stringify(after).length);
  });
  fc.assert(property, { seed: 1 });
});

it('lets one process write a history file, and removes only expired ones', () => {
  const folder = join(directory, 'history');
  const warnings: string[] = [];
  const open = (identity: string) => historyFile(folder, identity, (message) => warnings.push(message));
  const first = open('one');
  first.replace(['a']);
  const second = open('one');
  second.append(['b']);
  second.close();
  expect([second.read(), readFileSync(first.path, 'utf8'), warnings.length]).toEqual([['a', ''], 'a\n', 1]);
  first.close();
  writeFileSync(join(folder, 'notes.txt'), '');
  for (const name of readdirSync(folder)) utimesSync(join(folder, name), 0, 0);
  open('another').close();
  expect(readdirSync(folder)).toEqual(['notes.txt']);
});
