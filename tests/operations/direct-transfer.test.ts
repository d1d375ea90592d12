// The real agent and scripts, with this host as every container.

import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readKeys } from '../../src/operations/backup/age/keys.ts';
import { send } from '../../src/operations/backup/direct/agent/requests.ts';
import { serveStream } from '../../src/operations/backup/direct/agent/server.ts';
import { upload } from '../../src/operations/backup/direct/agent/upload.ts';
import { whyNotDirect } from '../../src/operations/backup/direct/choose.ts';
import { requestTo } from '../../src/operations/backup/direct/served.ts';
import { verifiesWhileLoading } from '../../src/operations/backup/restore/checksums.ts';
import { dataIn, sendFiles } from '../../src/operations/backup/restore/input.ts';
import { MODES } from '../../src/operations/backup/restore/mode.ts';
import { CorruptBackup, openBackup } from '../../src/operations/backup/stored.ts';
import { DirectoryStore } from '../../src/operations/backup/stores/directory-store.ts';
import { consistsOf } from '../../src/operations/backup/stores/s3/bucket.ts';
import { writeBackup } from '../../src/operations/backup/write.ts';
import { contextOf } from '../../src/operations/base/context.ts';
import { sendDirectly } from '../../src/operations/changes/volumes/link.ts';
import { MoverUnavailable } from '../../src/operations/movers/mover.ts';
import { containerAt } from '../../src/operations/workload/transfer/member.ts';
import { CommandFailed } from '../../src/operations/workload/transfer/transfer.ts';
import { localExec } from '../rig/local-exec.ts';
import { root } from '../rig/paths.ts';
import { has } from '../rig/process.ts';
import { startTap } from '../rig/servers/tap.ts';

const KEY_FILE = join(root, 'tests/promise/backup-format-1/test-key.txt');
const MARKER = 'plain text that must not cross the network';
/** Two parts. */
const DATA = Buffer.concat([Buffer.from(MARKER.repeat(9)), randomBytes(9e6)]);
const sh = (script: string, ...args: string[]) => ['sh', '-c', script, 'sh', ...args];

function setUp({ onData = (_chunk: Buffer) => {}, compression = undefined, keyFile = undefined, data = DATA } = {}) {
  const home = mkdtempSync(join(tmpdir(), 'perdure-direct-'));
  onTestFinished(() => rmSync(home, { recursive: true, maxRetries: 3 }));
  const [source, copy, scratch, backups] = ['source', 'copy', 'scratch', 'store'].map((name) => join(home, name));
  writeFileSync(source, data);
  mkdirSync(scratch);
  const children = [];
  const context = contextOf(
    {
      client: {
        ...localExec({ onSpawn: (child) => children.push(child) }),
        get: async () => ({ metadata: {}, status: {} }),
      },
    },
    { transfer: 'direct' },
  );
  const member = { ...containerAt(context, { pod: 'db-0' }, async (command) => ({ command, secrets: {} })), scratch };
  const tapped = async (opening) => {
    const opened = await opening;
    const to = new URL((await opened.sign({})).url);
    const { origin } = await startTap(to, onData);
    const sign = (part) => opened.sign(part).then((each) => ({ ...each, url: each.url.replace(to.origin, origin) }));
    return { ...opened, sign };
  };
  const store = new DirectoryStore(backups, '127.0.0.1');
  const [begin, { open }] = [store.begin.bind(store), store.remote];
  store.remote.open = (files) => tapped(open(files));
  store.begin = (name) => begin(name).then((draft) => ({ ...draft, upload: (file) => tapped(draft.upload(file)) }));
  const recipients = keyFile ? readKeys(keyFile).recipients : null;
  const save = (command = ['cat', source], more = {}) =>
    writeBackup(context, { store, recipients, compression }, 'db', async (write) => {
      const { file: _, ...written } = await write('data', { member, command, expectedBytes: 1, ...more });
      const spec = { statefulSet: 'db', profile: 'redis', formatVersion: 2 };
      const status = { ...written, holdsUntil: '2026-01-01T00:00:00Z' };
      const metadata = { name: 'db', namespace: 'a' };
      return { backup: { apiVersion: 'perdure.dev/v1alpha1', kind: 'Backup', metadata, spec, status }, manifests: [] };
    });
  const stored = () => openBackup(store, 'db', keyFile);
  const load = async (command = sh('cat >"$1"', copy)) =>
    sendFiles(context, { member, command }, [dataIn(await stored())]);
  const killAgent = () => children.findLast(({ spawnfile }) => spawnfile === 'node').kill('SIGKILL');
  const execBytes = () => children.reduce((sum, { stdin, stdout }) => sum + stdin.bytesWritten + stdout.bytesRead, 0);
  return { context, member, source, copy, scratch, backups, save, load, stored, killAgent, execBytes };
}

/** Calls `fault` for the chunk that crosses each of these offsets of the traffic. */
function at(offsets: number[], fault: (chunk: Buffer) => void) {
  let seen = 0;
  return (chunk: Buffer) => {
    seen += chunk.length;
    if (seen > offsets[0] && offsets.shift()) fault(chunk);
  };
}
const flip = (bytes: Buffer, index = bytes.length >> 1) => bytes.fill(bytes[index] ^ 1, index, index + 1);
const cut = () => {
  throw new Error('cut');
};

describe.skipIf(process.platform !== 'linux')('a direct transfer', () => {
  it.for([{}, { compression: 'gzip', keyFile: KEY_FILE }])('bypasses exec, and is encrypted: %o', async (form) => {
    const captured: Buffer[] = [];
    const site = setUp({ ...form, onData: (chunk) => captured.push(chunk) });
    let messages: string;
    await site.save(sh('cat "$1"; printf position >&2', site.source), { onMessages: (text) => (messages = text) });
    await site.load();
    expect(messages).toBe('position\n');
    expect(site.context.transfers).toEqual([{ pod: 'db-0', path: 'direct' }]);
    expect(readFileSync(site.copy).equals(DATA)).toBe(true);
    expect((await buffer((await site.stored()).data())).equals(DATA)).toBe(true);
    expect(site.execBytes()).toBeLessThan(DATA.length / 50);
    expect(Buffer.concat(captured).length).toBeGreaterThan(2 * 9e6);
    expect(Buffer.concat(captured).includes(MARKER)).toBe(false);
    expect(readdirSync(site.scratch)).toEqual([]);
  });

  it.for([
    ['is cut', cut],
    ['damages a byte', flip],
  ])('continues after a connection %s', async ([, fault]) => {
    const offsets = [2e6, 15e6];
    const site = setUp({ onData: at(offsets, fault) });
    await site.save();
    await site.load();
    expect(offsets).toEqual([]);
    expect(readFileSync(site.copy).equals(DATA)).toBe(true);
  });

  it('says why nothing moves while a request is being repeated', async () => {
    let [seen, reason] = [0, undefined];
    const onData = (chunk: Buffer) => {
      seen += chunk.length;
      if (seen > 2e6 && reason === undefined) cut();
    };
    const site = setUp({ onData });
    site.context.report = ({ heldBy }) => {
      if (heldBy?.includes('repeated')) reason = heldBy;
    };
    await site.save();
    expect(reason).toMatch(/^a request is being repeated after ".+"$/);
  });

  it('falls back if the pod cannot reach the store, and runs the command once', async () => {
    const site = setUp({ onData: cut, data: Buffer.from('rows') });
    await site.save(sh('echo ran >>"$1"; cat "$1"', site.source));
    await site.load();
    expect(site.context.transfers.map(({ path }) => path)).toEqual(['api-server', 'api-server']);
    expect(readFileSync(site.copy, 'utf8')).toBe('rowsran\n');
  });

  it('falls back if the helper has too little memory', async () => {
    const { context, save } = setUp({ data: Buffer.from('rows') });
    const { exec } = context.client;
    const limited = (word) => word.replace(/^globalThis/, 'process.constrainedMemory=()=>2**27;$&');
    context.client.exec = ({ command }, streams) => exec({ command: command.map(limited) }, streams);
    await save();
    expect(context.transfers).toMatchObject([{ path: 'api-server', reason: expect.stringContaining('memory') }]);
  });

  it('stores nothing if the command fails after its output', async () => {
    const site = setUp();
    await expect(site.save(sh('echo rows; exec >&-; echo broken >&2; exit 3'))).rejects.toEqual(
      new CommandFailed('broken'),
    );
    expect(readdirSync(site.backups)).toEqual([]);
  });

  it('stores nothing if the agent is killed, and ends the command', async () => {
    const site = setUp({ onData: at([1e6], () => site.killAgent()) });
    await expect(site.save(sh('yes; touch "$1"', site.copy))).rejects.toBeInstanceOf(MoverUnavailable);
    expect(readdirSync(site.backups)).toEqual([]);
    await expect.poll(() => existsSync(site.copy)).toBe(true);
  });

  it('fails a load whose agent is killed, although the command accepts the short input', async () => {
    const site = setUp({ onData: at([12e6], () => site.killAgent()) });
    await site.save();
    await expect(site.load()).rejects.toBeInstanceOf(MoverUnavailable);
  });

  it('reports a damaged file as corrupt, also if the command rejects it first', async () => {
    const site = setUp();
    await site.save();
    await expect(site.load(['false'])).rejects.toBeInstanceOf(CommandFailed);
    for (const damaged of [DATA.subarray(1), Buffer.concat([DATA, DATA.subarray(0, 1)]), flip(Buffer.from(DATA))]) {
      writeFileSync(join(site.backups, 'db/data'), damaged);
      await expect(site.load()).rejects.toBeInstanceOf(CorruptBackup);
    }
    await expect(site.load(['false'])).rejects.toBeInstanceOf(CorruptBackup);
  });

  it.runIf(has('zstd')).for(['--check', '--no-check'])(
    'finds data that was damaged in compression: zstd %s',
    async (flag) => {
      const site = setUp({ data: randomBytes(1000) });
      await site.save();
      const stored = await site.stored();
      stored.backup.spec.compression = 'zstd';
      const load = (bytes) => {
        writeFileSync(join(site.backups, 'db/data'), bytes);
        const file = {
          ...dataIn(stored).file,
          bytes: bytes.length,
          sha256: createHash('sha256').update(bytes).digest('hex'),
        };
        return sendFiles(site.context, { member: site.member, command: ['cat'] }, [{ of: stored, file }]);
      };
      const intact = execFileSync('zstd', ['-c', flag, site.source]);
      await load(intact);
      await expect(load(flip(intact))).rejects.toBeInstanceOf(CorruptBackup);
    },
  );

  it('connects two movers, and reports the failure of either', async () => {
    const { context, member, source, copy } = setUp();
    const link = (from, to) =>
      sendDirectly(context, { member, command: from }, { member, command: to }, async () => '127.0.0.1', 0);
    expect(await link(['cat', source], sh('cat >"$1"', copy))).toBe(true);
    expect(readFileSync(copy).equals(DATA)).toBe(true);
    await expect(link(sh('echo unreadable >&2; false'), ['cat'])).rejects.toThrow('unreadable');
    await expect(link(['cat', source], sh('echo full >&2; false'))).rejects.toThrow('full');
  });
});

describe("a mover's server", () => {
  async function started() {
    const received: Buffer[] = [];
    const server = await serveStream(async (content) => void received.push(await buffer(content)));
    onTestFinished(server.close);
    const sign = async (part, key = server.key) => requestTo({ ...server, key, address: '127.0.0.1' }, part);
    const put = async (offset, text, key) =>
      send('PUT', await sign({ offset, bytes: 1 }, key), { bytes: 1, read: () => [text] });
    return { sign, put, received: () => Buffer.concat(received) };
  }

  it('orders parts, drops repeats, and rejects another key', async () => {
    const { put, received } = await started();
    await expect(put(0, 'x', 'ab'.repeat(32))).rejects.toThrow();
    await Promise.all([put(2, 'c'), put(1, 'b'), put(1, 'b'), put(0, 'a')]);
    await put(0, 'a');
    expect(String(received())).toBe('abc');
  });

  it('gets parts that were kept on disk', async () => {
    const { sign, received } = await started();
    const parts = await Readable.from(upload(Readable.from([DATA, DATA]), { partBytes: 17e6 }, sign)).toArray();
    expect(parts.map(({ bytes }) => bytes)).toEqual([17e6, 2 * DATA.length - 17e6]);
    expect(received().equals(Buffer.concat([DATA, DATA]))).toBe(true);
  });
});

it('takes an ETag as proof only of exactly the parts that were sent', () => {
  const md5 = (data) => createHash('md5').update(data).digest();
  const [a, b] = ['a', 'b'].map((text) => ({ bytes: 1, md5: md5(text).toString('hex') }));
  const head = { bytes: 2, tag: `"${md5(Buffer.concat([md5('a'), md5('b')])).toString('hex')}-2"` };
  expect([[a, b], [b, a], [a]].map((parts) => consistsOf(head, parts))).toEqual([true, false, false]);
  expect([{}, { ...head, bytes: 1 }].some((each) => consistsOf(each, [a, b]))).toBe(false);
});

it('sends only encrypted backups to a store without TLS', () => {
  const store = { remote: { hasTls: false } };
  expect([true, false].map((isEncrypted) => whyNotDirect('direct', store, isEncrypted))).toEqual([
    undefined,
    expect.any(String),
  ]);
});

it('verifies a backup first if the restore overwrites data', () => {
  const stored = { store: { remote: { hasTls: true } }, backup: { spec: {}, status: { bytes: 1e9 } } };
  const isLate = (mode, peers = []) =>
    verifiesWhileLoading({ context: {}, stored, pieces: [], target: { volumes: [], peers, mode } });
  expect([isLate(MODES.create), isLate(MODES.swap)]).toEqual([true, true]);
  expect([isLate(MODES.overwrite), isLate(MODES.swap, [{}])]).toEqual([false, false]);
});
