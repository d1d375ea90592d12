import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { secretsOf } from '../../movers/mover.ts';
import { checkSettings, moverAccessTo } from './restic-access.ts';

const env = {
  RESTIC_PASSWORD: 'p',
  RESTIC_REST_PASSWORD: 'r',
  AWS_ACCESS_KEY_ID: 'k',
  AWS_SECRET_ACCESS_KEY: 's',
  OTHER: 'x',
};

it('gives a mover only the variables of its kind of repository', async () => {
  expect(await moverAccessTo('rest:http://store.example/a', env)).toEqual({
    variables: { RESTIC_REPOSITORY: 'rest:http://store.example/a', RESTIC_PASSWORD: 'p', RESTIC_REST_PASSWORD: 'r' },
    files: {},
  });
});

it.each([
  '/backups',
  'sftp:host:/a',
  'rclone:a:b',
  's3:http://127.0.0.1:9000/a',
  's3:localhost:9000/a',
])('knows that no pod reaches %s', async (repository) => {
  expect(await moverAccessTo(repository, env)).toBeNull();
  expect(await moverAccessTo(repository, { ...env, PERDURE_MOVER_REPOSITORY: 's3:store.example/a' })).not.toBeNull();
});

it.each([
  ['rest:https://user:secret@store.example/a', env, 'contains a password'],
  ['/backups', {}, 'RESTIC_PASSWORD'],
  ['gs:bucket:/', env, 'PERDURE_INSTANCE_CREDENTIALS'],
  ['azure:container:/', env, 'PERDURE_INSTANCE_CREDENTIALS'],
])('refuses %s before restic can prompt or probe', (repository, variables, message) => {
  expect(() => checkSettings(repository, variables)).toThrow(message);
});

it("gives each of a mover's commands new keys of a web identity, with the chosen lifetime", async () => {
  const durations: string[] = [];
  const sts = createServer(async (request, response) => {
    const number = durations.push(new URLSearchParams(await text(request)).get('DurationSeconds'));
    response.end(`<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>key-${number}</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`);
  });
  await once(sts.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    sts.close().closeAllConnections();
    vi.unstubAllEnvs();
  });
  const identity = {
    RESTIC_PASSWORD: 'p',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL_STS: `http://127.0.0.1:${sts.address().port}`,
    AWS_ROLE_ARN: 'arn:aws:iam::000000000000:role/test',
    AWS_WEB_IDENTITY_TOKEN_FILE: import.meta.filename,
    PERDURE_AWS_SESSION_SECONDS: '7200',
  };
  for (const [name, value] of Object.entries(identity)) vi.stubEnv(name, value);
  const access = await moverAccessTo('s3:store.example/a', identity);
  for (const key of ['key-2', 'key-3']) expect((await secretsOf(access)).AWS_ACCESS_KEY_ID).toBe(key);
  expect(durations).toEqual(['7200', '7200', '7200']);
});

it("gives each of a mover's commands the present token of an Azure workload identity", async () => {
  const home = mkdtempSync(join(tmpdir(), 'perdure-token-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const token = join(home, 'token');
  const partial = { ...env, AZURE_CLIENT_ID: 'c', AZURE_FEDERATED_TOKEN_FILE: token };
  await expect(moverAccessTo('azure:container:/', partial)).rejects.toThrow('needs credentials');
  writeFileSync(token, 'first');
  const access = await moverAccessTo('azure:container:/', { ...partial, AZURE_TENANT_ID: 't' });
  writeFileSync(token, 'second');
  expect(await secretsOf(access)).toMatchObject({
    AZURE_CLIENT_ID: 'c',
    PERDURE_FILE_AZURE_FEDERATED_TOKEN_FILE: 'second',
  });
  expect(access.identity).toBeUndefined();
});
