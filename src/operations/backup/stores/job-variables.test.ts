import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { expires, storeAccess } from './job-variables.ts';

const path = import.meta.filename;
const AWS = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
const ENV = { ...AWS, AWS_CONFIG_FILE: '/dev/null', AWS_SHARED_CREDENTIALS_FILE: '/dev/null', RESTIC_PASSWORD: 'p' };

it.each([
  ['s3://b', { PERDURE_S3_ENCRYPTION: 'AES256' }, ['AWS_CA_BUNDLE'], false],
  ['az://c', { AZURE_STORAGE_ACCOUNT: 'a', AZURE_STORAGE_KEY: 'k' }, ['PERDURE_CA_BUNDLE'], false],
  ['az://c', { AZURE_CLIENT_ID: 'c' }, ['AZURE_FEDERATED_TOKEN_FILE'], true],
  ['gs://b', {}, ['GOOGLE_APPLICATION_CREDENTIALS'], false],
  ['gs://b', { GOOGLE_ACCESS_TOKEN: 't' }, [], true],
  ['restic:gs:b:/', {}, ['GOOGLE_APPLICATION_CREDENTIALS', 'RESTIC_CACERT'], false],
  ['restic:gs:b:/', { PERDURE_INSTANCE_CREDENTIALS: 'true' }, [], false],
])('gives a Job for %s the variables %j and the files %j', async (store, variables, files, isTemporary) => {
  const each = (value: string) => Object.fromEntries(files.map((name) => [name, value]));
  const access = await storeAccess(store, { ...ENV, ...variables, ...each(path) });
  expect(access).toMatchObject({ variables, files: each(readFileSync(path, 'utf8')) });
  expect(['AWS_ACCESS_KEY_ID' in access.variables, expires(access)]).toEqual([store === 's3://b', isTemporary]);
});

it('has nothing to give after a mere login', async () => {
  expect(await storeAccess('az://c', { AZURE_STORAGE_ACCOUNT: 'a', AZURE_TENANT_ID: 't' })).toBeNull();
});

it('does not print a key that was given in place of its path', async () => {
  const { message } = await storeAccess('gs://b', { GOOGLE_APPLICATION_CREDENTIALS: 'private' }).catch(
    (error) => error,
  );
  expect(message).toMatch(/^GOOGLE_APPLICATION_CREDENTIALS(?!.*private)/);
});
