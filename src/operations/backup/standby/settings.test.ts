import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { contextOf } from '../../base/context.ts';
import { markerName } from '../retention/standby-markers.ts';
import { settingsForStandby } from './settings.ts';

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
