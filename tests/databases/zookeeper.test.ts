import { expect } from 'vitest';
import { ZOOKEEPER_CLIENT, zookeeperImage } from '../rig/databases/zookeeper.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial } from '../rig/trials/trial.ts';

const [OLD, NEW] = ['3.8.4', '3.9.3'];

describeTrial({
  profile: 'zookeeper',
  folder: 'zookeeper',
  images: [OLD, NEW].map(zookeeperImage),
  version: OLD,
  upgrade: { image: `zookeeper:${NEW}`, version: NEW },
  client: ZOOKEEPER_CLIENT,
  facts(members) {
    expect(members).toMatchObject(['1', '2', '3'].map((id) => ({ id, voters: 3, received: expect.any(Number) })));
    expect(members.map(({ role }) => role).sort()).toEqual(['follower', 'follower', 'leader']);
  },
  // The third server still counts when its pod is gone.
  unsafe: {
    gate: 'NeededForQuorum',
    async make(t) {
      await t.scale(2);
      await t.settled();
      return 'zookeeper-0';
    },
    undo: (t) => t.scale(3),
  },
  extra: {
    async 'holds a scale-down below the quorum'(t) {
      await t.scale(1);
      await soon(async () => JSON.stringify(await t.db.status())).toContain('NeededForQuorum');
      expect(await t.db.pods()).toHaveLength(2);
    },
  },
});
