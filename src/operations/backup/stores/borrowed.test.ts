import { expect, it } from 'vitest';
import { borrowedEnvironment } from './borrowed.ts';

const OWN = { PATH: '/bin', AWS_ACCESS_KEY_ID: 'mine', AWS_SECRET_ACCESS_KEY: 'mine', AWS_SESSION_TOKEN: 'mine' };
const ENDPOINT = { AWS_ENDPOINT_URL: 'https://store.example' };

it("uses only the schedule's credentials if it has any", () => {
  const theirs = { ...ENDPOINT, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' };
  const env = borrowedEnvironment('s3://b/p', { ...theirs, PERDURE_INSTANCE_CREDENTIALS: 'true' }, OWN);
  expect(env).toMatchObject({ ...theirs, PATH: '/bin' });
  expect(Object.values(env)).not.toContain('mine');
  expect(env.PERDURE_INSTANCE_CREDENTIALS).toBeUndefined();
});

it("sends the user's credentials only to a host that the user has set", () => {
  expect(borrowedEnvironment('s3://b/p', { AWS_REGION: 'eu' }, OWN)).toEqual({ ...OWN, AWS_REGION: 'eu' });
  expect(borrowedEnvironment('s3://b/p', ENDPOINT, { ...OWN, ...ENDPOINT })).toMatchObject(OWN);
  expect(() => borrowedEnvironment('s3://b/p', ENDPOINT, OWN)).toThrow('another AWS_ENDPOINT_URL');
  expect(() => borrowedEnvironment('restic:s3:host/b', { RESTIC_PASSWORD: 'x' }, OWN)).toThrow('no credentials');
});

it('opens no repository that runs a program', () => {
  expect(() => borrowedEnvironment('restic:rclone:x', { B2_ACCOUNT_KEY: 'x' }, OWN)).toThrow('only if you name it');
});
