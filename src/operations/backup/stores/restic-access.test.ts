import { expect, it } from 'vitest';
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
