import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { MemoryBackupStore } from '../../../simulator/backup/memory-store.ts';
import { contextOf } from '../../base/context.ts';
import { markerName } from '../retention/standby-markers.ts';
import { lacksSettings, settingsForStandby } from './settings.ts';

const directory = mkdtempSync(join(tmpdir(), 'perdure-settings-'));
const file = join(directory, 'postgresql.auto.conf');
const WITH_PASSWORD = "archive_command = 'AWS_SECRET_ACCESS_KEY=abc wal-g wal-push %p'\n";
afterAll(() => rmSync(directory, { recursive: true }));

async function shipped(content: string, { recipients = null, accepted = [] } = {}) {
  writeFileSync(file, content);
  const place = { uid: 'u', term: 1, to: 1, expiresAt: Date.now() + 3_600_000 };
  const marker = markerName({ namespace: 'shop', statefulSet: 'db' }, place, 'id');
  const store = { createOnce: () => {}, list: async () => new Map([[marker, []]]) };
  const source = {
    set: { metadata: { namespace: 'shop', name: 'db' } },
    commands: { log: { settings: { read: ['cat', file], directory: ['echo', directory] } } },
    member: { name: 'db-0', text: async ([program, ...args]) => execFileSync(program, args, { encoding: 'utf8' }) },
  };
  const context = { ...contextOf({}), accepted };
  return { text: await settingsForStandby(context, { store, recipients }, source), warnings: context.warnings.join() };
}

it('ships configuration files without a password', async () => {
  expect(await shipped("work_mem = '8MB'\n")).toEqual({ text: "work_mem = '8MB'\n", warnings: '' });
});

it('keeps a password out of an unencrypted piece, unless that is accepted', async () => {
  expect(await shipped(WITH_PASSWORD)).toEqual({
    text: undefined,
    warnings: expect.stringContaining('stored-passwords'),
  });
  expect((await shipped(WITH_PASSWORD, { accepted: ['stored-passwords'] })).text).toBe(WITH_PASSWORD);
  expect((await shipped(WITH_PASSWORD, { recipients: [] })).text).toBe(WITH_PASSWORD);
});

it.for([
  [[false, true], false],
  [[true, false], false],
  [[true, false, false], true],
  [[false], true],
] as const)('finds a log whose pieces have the files as in %j to lack them: %s', async ([haveFiles, lacks]) => {
  const store = new MemoryBackupStore();
  const file = { file: 'data.file.settings', bytes: 1, sha256: '0'.repeat(64) };
  const pieces = haveFiles.map((hasFiles, index) => {
    const name = `log.db.u.d.1-${index + 1}-0000`;
    const log = {
      database: 'd',
      term: 1,
      fromTerm: 1,
      from: index,
      to: index + 1,
      marked: index + 1,
      at: '2026-01-01T00:00:00Z',
    };
    const backup = {
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'Backup',
      metadata: { name, namespace: 'shop' },
      spec: { statefulSet: 'db', uid: 'u', profile: 'postgresql', formatVersion: 2 },
      status: { bytes: 1, sha256: file.sha256, holdsUntil: log.at, log, ...(hasFiles && { settings: file }) },
    };
    store.files.set(`${name}/backup.yaml`, Buffer.from(JSON.stringify(backup)));
    return { backup };
  });
  const target = { commands: { log: { settings: {} } } };
  expect(await lacksSettings({ stored: { store }, target, pieces })).toBe(lacks);
});
