import { expect, it } from 'vitest';
import { PROFILES } from '../members/index.ts';
import { effectsOfRestart, objectionsTo } from './restart-effects.ts';

const df = (free: number) => `Filesystem\n/dev/a 9000 100 ${free} 50% /data\n`;

async function objections(profileName: string, image: string, answer: (member: string) => string) {
  const profile = PROFILES.find(({ name }) => name === profileName);
  const specOf = (tag: string) => ({
    containers: [
      { name: 'db', image: `${profile.images[0]}:${tag}`, volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  });
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  const pods = ['db-0', 'db-1'].map((name) => ({ metadata: { name }, spec: specOf('1'), status }));
  const set = { metadata: { name: 'db' }, spec: { template: { spec: specOf(image) } } };
  const members = pods.map((pod) => ({ name: pod.metadata.name, pod }));
  const view = { pods, snapshot: { profile, spec: {}, data: null, facts: { set, members } } };
  const database = { exec: async (_, member, command) => (command.join().includes('df -Pk') ? answer(member) : '') };
  const effects = await effectsOfRestart(database, view, set, pods[0]);
  const { dangers, unknowns } = objectionsTo(effects, { isRollout: true, allowUnchecked: false });
  return [...dangers, ...unknowns].filter((text) => text.includes('space'));
}

it.each([
  'mariadb-galera',
  'redis-cluster',
  'mongodb',
])('holds a new image for %s beside a full volume', async (name) => {
  const oneIsFull = (member: string) => df(member === 'db-1' ? 0 : 8000);
  expect(await objections(name, '2', oneIsFull)).toEqual([expect.stringContaining('db-1')]);
  expect(await objections(name, '2', () => '')).toHaveLength(2);
  expect(await objections(name, '2', () => df(8000))).toEqual([]);
  expect(await objections(name, '1', oneIsFull), 'a restart may be what gives it room').toEqual([]);
});
