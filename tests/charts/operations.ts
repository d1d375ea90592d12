// Each operation runs a command, checks its effect, and changes the Helm values as its user would.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { NODES, STORAGE_CLASSES } from '../../src/client/resources.ts';
import { until } from '../rig/waiting.ts';
import type { Release } from './release.ts';
import type { Subject } from './subjects.ts';

export interface Operation {
  appliesTo?(subject: Subject): boolean;
  /** Whether the next `helm upgrade` has a reason to restart members. */
  changesPods?(subject: Subject): boolean;
  /** Returns the members that it may restart. */
  run(release: Release): Promise<string[]>;
}

async function expectClaims(release: Release, fields: object): Promise<void> {
  for (const member of await release.members()) expect(await release.claimOf(member)).toMatchObject(fields);
}

async function resize(release: Release, storage: string): Promise<void> {
  await release.perdure(['resize', `sts/${release.set}`, '--to', storage]);
  release.values['persistence.size'] = storage;
  await expectClaims(release, { status: { capacity: { storage } } });
}

async function leaderOf(release: Release): Promise<string> {
  const members = await release.members();
  const roles = await Promise.all(members.map((name) => release.exec(name, ['sh', '-c', release.subject.role])));
  const leaders = members.filter((_, index) => roles[index] === 'master');
  expect(leaders).toHaveLength(1);
  return leaders[0];
}

const hasReplicas = ({ role }: Subject) => role !== undefined;

export const OPERATIONS: Readonly<Record<string, Operation>> = {
  grow: {
    async run(release) {
      await resize(release, '10Gi');
      return [];
    },
  },
  recreate: {
    async run(release) {
      Object.assign(release.values, { 'persistence.size': '12Gi', 'persistence.annotations.team': 'shop' });
      await expect(release.helm('upgrade')).rejects.toThrow(/Forbidden|immutable/);
      await release.perdure(['recreate', '-f', '-'], await release.helm('template'));
      await expectClaims(release, { status: { capacity: { storage: '12Gi' } } });
      return [];
    },
  },
  'move-class': {
    async run(release) {
      const storageClassName = `fast-${release.kube.namespace}`;
      await release.api.create(STORAGE_CLASSES, {
        metadata: { name: storageClassName },
        provisioner: 'perdure.dev/local',
        volumeBindingMode: 'WaitForFirstConsumer',
      });
      await release.perdure(['move', `sts/${release.set}`, '--storage-class', storageClassName]);
      release.values['persistence.storageClass'] = storageClassName;
      await expectClaims(release, { spec: { storageClassName } });
      return release.members();
    },
  },
  'move-node': {
    async run(release) {
      const member = `${release.set}-0`;
      const from = (await release.pod(member)).spec.nodeName;
      const to = (await release.api.list(NODES)).items
        .map(({ metadata }) => metadata.name)
        .find((name) => name !== from);
      await release.perdure(['move', `sts/${release.set}`, '--member', '0', '--node', to]);
      expect((await release.pod(member)).spec.nodeName).toBe(to);
      return [member];
    },
  },
  shrink: {
    async run(release) {
      await resize(release, '4Gi');
      return release.members();
    },
  },
  switchover: {
    appliesTo: hasReplicas,
    async run(release) {
      const before = await leaderOf(release);
      await release.perdure(['switchover', `sts/${release.set}`]);
      expect(await leaderOf(release)).not.toBe(before);
      return [];
    },
  },
  rebuild: {
    appliesTo: hasReplicas,
    async run(release) {
      const leader = await leaderOf(release);
      const replica = (await release.members()).findLast((name) => name !== leader);
      const { volumeName } = (await release.claimOf(replica)).spec;
      await release.perdure(['rebuild', `pod/${replica}`]);
      expect((await release.claimOf(replica)).spec.volumeName).not.toBe(volumeName);
      return [replica];
    },
  },
  rotate: {
    appliesTo: ({ passwordKey, noRotation }) => passwordKey !== undefined && !noRotation,
    async run(release) {
      const old = await release.password();
      let hasEnded = false;
      await Promise.all([
        release.perdure(['rotate', `sts/${release.set}`]).finally(() => {
          hasEnded = true;
        }),
        until('the Secret changes', async () => hasEnded || (await release.password()) !== old).then(() =>
          release.logIn(),
        ),
      ]);
      const stale = Object.entries(await release.secret()).filter(([, value]) => atob(value).includes(old));
      expect(
        stale.map(([key]) => key),
        'keys with the old password',
      ).toEqual([]);
      return release.members();
    },
  },
  'rotate-refused': {
    appliesTo: ({ noRotation }) => noRotation !== undefined,
    async run(release) {
      const secret = await release.secret();
      const stderr = expect.stringMatching(release.subject.noRotation);
      await expect(release.perdure(['rotate', `sts/${release.set}`])).rejects.toMatchObject({ stderr });
      expect(await release.secret()).toEqual(secret);
      return [];
    },
  },
  upgrade: {
    appliesTo: ({ upgrade }) => upgrade !== undefined,
    changesPods: ({ upgrade }) => upgrade.remounts,
    async run(release) {
      const { tag, flags = [] } = release.subject.upgrade;
      const [image, store] = [await release.image(tag), await mkdtemp(join(tmpdir(), 'perdure-charts-'))];
      await release
        .perdure(['upgrade', `sts/${release.set}`, '--image', image, '--backup-to', store, ...flags])
        .finally(() => rm(store, { recursive: true }));
      release.values['image.tag'] = tag;
      for (const { spec } of await release.pods()) expect(spec.containers[0].image).toBe(image);
      return release.members();
    },
  },
};
