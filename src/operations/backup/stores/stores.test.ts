import { expect, it } from 'vitest';
import { awsSettings } from './aws-settings.ts';
import { storeOf } from './index.ts';
import { MAX_PARTS, partSizes } from './parts.ts';

const files = {
  '/home/.aws/config': `[default]
region = eu-central-1
s3 =
  region = nowhere
[profile shop]
region=eu-west-3
endpoint_url = http://127.0.0.1:9000/
`,
  '/home/.aws/credentials':
    '[default]\naws_access_key_id = A\naws_secret_access_key = a=/+\n[shop]\naws_access_key_id=B\n',
};
const settings = (env: NodeJS.ProcessEnv) =>
  awsSettings(env, '/home', (path) => files[path as keyof typeof files] ?? null);

it('reads the settings of a profile, unless a variable overrides them', () => {
  expect(settings({})).toMatchObject({ region: 'eu-central-1', endpoint: undefined });
  expect(settings({ AWS_PROFILE: 'shop', AWS_REGION: '' })).toMatchObject({
    region: 'eu-west-3',
    endpoint: 'http://127.0.0.1:9000',
  });
  expect(settings({ AWS_REGION: 'a', PERDURE_S3_PART_MIB: '64' })).toMatchObject({ region: 'a', partBytes: 64 << 20 });
  expect(() => settings({ AWS_ENDPOINT_URL: '127.0.0.1:9000' })).toThrow('must begin with http://');
  expect(() => settings({ AWS_CA_BUNDLE: '/none' })).toThrow('/none does not exist');
  expect(() => settings({ PERDURE_S3_PART_MIB: '4' })).toThrow('from 5 to');
  expect(() => settings({ PERDURE_S3_ENCRYPTION: 'kms' })).toThrow('must be AES256 or');
  expect(() => settings({ PERDURE_S3_ENCRYPTION: 'AES256', PERDURE_S3_KMS_KEY: 'a' })).toThrow('cannot be combined');
});

it('takes no address for a directory', async () => {
  for (const address of [
    's3:bucket/db-1',
    's3:///db-1',
    's3://b/../db-1',
    's3://b//db-1',
    'ftp://b/db-1',
    'gs:b/db-1',
    'az://c',
    's3://b',
  ])
    await expect(storeOf(address), address).rejects.toThrow(/BUCKET|is a bucket/);
  expect((await storeOf('/backups/db-1/')).store.address('db-1')).toBe('/backups/db-1');
});

it.each([undefined, 1, 5e9, 3e11, 1.7e12])('has equal parts for %s expected bytes, and room for 1.7 TB', (expected) => {
  const sizeOf = partSizes(expected);
  const sizes = Array.from({ length: MAX_PARTS }, (_, index) => sizeOf(index));
  expect(new Set(sizes.slice(0, Math.ceil(Math.max(4e10, 1.5 * (expected ?? 0)) / sizeOf(0)))).size).toBe(1);
  expect(sizes.reduce((sum, size) => sum + size)).toBeGreaterThan(1.76e12);
});
