import { expect, it } from 'vitest';
import { awsSettings } from './aws-settings.ts';
import { storeOf } from './index.ts';
import { partSize } from './s3-store.ts';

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

it('finds credentials where other tools find them', () => {
  expect(settings({})).toEqual({ access: { accessKeyId: 'A', secretAccessKey: 'a=/+' }, region: 'eu-central-1' });
  const ofEnv = { AWS_ACCESS_KEY_ID: 'C', AWS_SECRET_ACCESS_KEY: 'c', AWS_SESSION_TOKEN: 't', AWS_REGION: '' };
  expect(settings({ ...ofEnv, AWS_PROFILE: 'shop' })).toEqual({
    access: { accessKeyId: 'C', secretAccessKey: 'c', sessionToken: 't' },
    ...{ region: 'eu-west-3', endpoint: 'http://127.0.0.1:9000' },
  });
  const pod = { AWS_ROLE_ARN: 'role', AWS_WEB_IDENTITY_TOKEN_FILE: '/token', AWS_REGION: 'cn-north-1' };
  expect(settings(pod).access).toEqual({
    ...{ roleArn: 'role', tokenFile: '/token' },
    endpoint: 'https://sts.cn-north-1.amazonaws.com.cn',
  });
  // Half of one and half of another would be refused by the server, without the reason.
  expect(() => settings({ AWS_PROFILE: 'shop' })).toThrow('there are no credentials');
  expect(() => settings({ AWS_ENDPOINT_URL: '127.0.0.1:9000' })).toThrow('begins with http://');
});

it('takes no address for a directory', async () => {
  for (const address of ['s3:bucket/db-1', 's3:///db-1', 's3://b/../db-1', 's3://b//db-1', 'gs://b/db-1', 's3://b'])
    await expect(storeOf(address), address).rejects.toThrow(/BUCKET|is a bucket/);
  expect((await storeOf('/backups/db-1/')).store.address('db-1')).toBe('/backups/db-1');
});

it('has room for a large database in the 10,000 parts of an upload', () => {
  let bytes = 0;
  for (let part = 0; part < 10_000; part++) bytes += partSize(part);
  expect(bytes).toBeGreaterThan(1.7e12);
  expect(bytes).toBeLessThan(5 * 1024 ** 4);
});
