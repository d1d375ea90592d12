import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { StatusError } from '../../schema/status.ts';
import { generateKeyText } from '../backup/age/generate.ts';
import { parseKeys } from '../backup/age/keys.ts';
import { contextOf } from '../base/context.ts';
import { planKey, provideKey } from './key.ts';

const directory = mkdtempSync(join(tmpdir(), 'perdure-key-'));
afterAll(() => rmSync(directory, { recursive: true }));
const SCHEDULE = { metadata: { namespace: 'shop', name: 'db' }, spec: { encryptionKey: { secret: 'age' } } };

function cluster(name: string, key?: string) {
  const file = join(directory, name);
  const state = { key, fileAtCreation: undefined };
  const client = {
    async get() {
      if (state.key === undefined) throw new StatusError(404, 'NotFound', 'not found');
      return { data: { key: Buffer.from(state.key).toString('base64') } };
    },
    async create(_, object) {
      Object.assign(state, { key: object.stringData.key, fileAtCreation: readFileSync(file, 'utf8') });
      return object;
    },
  };
  const context = contextOf({ client });
  const plan = (schedule = SCHEDULE) => planKey(context, schedule, file);
  return { file, state, plan, provide: (planned) => provideKey(context, 'shop', planned) };
}

it('gives the user a private copy of a new key before the cluster gets it', async () => {
  const { file, state, plan, provide } = cluster('new');
  await provide(await plan());
  expect(state.fileAtCreation).toBe(state.key);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const { recipients } = parseKeys(state.key, file);
  expect(parseKeys(/age1\w+/.exec(state.key)[0], file).recipients).toEqual(recipients);
  expect(await plan()).toMatchObject({ writesFile: false, createsSecret: false });
});

it("copies an existing Secret's key into a new file", async () => {
  const { file, state, plan, provide } = cluster('copy', generateKeyText());
  expect(await provide(await plan())).toEqual([]);
  expect(readFileSync(file, 'utf8')).toBe(state.key);
});

it('overwrites no file, even one that appears after the plan', async () => {
  const { file, state, plan, provide } = cluster('late');
  const planned = await plan();
  writeFileSync(file, 'notes');
  await expect(provide(planned)).rejects.toThrow('cannot be written');
  await expect(plan()).rejects.toThrow('expected AGE-SECRET-KEY');
  expect([readFileSync(file, 'utf8'), state.key]).toEqual(['notes', undefined]);
});

it('refuses a key that would not read the backups', async () => {
  const { file, plan } = cluster('other', generateKeyText());
  writeFileSync(file, generateKeyText());
  await expect(plan()).rejects.toThrow('has another key');
  await expect(cluster('lost').plan({ ...SCHEDULE, metadata: { uid: '1' } })).rejects.toThrow('neither Secret');
});
