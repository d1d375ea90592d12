import { describe, expect, it } from 'vitest';
import { contextOf } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nameOf } from '../workload/objects.ts';
import { partnersAmong } from '../workload/partners.ts';
import type { Backup } from './format.ts';
import { isPartner, joinManifests, joinSets, splitSets } from './joint.ts';
import { targetOf } from './restore/adapt/index.ts';
import { MODES } from './restore/mode.ts';

const setOf = (name: string, serviceName = 'peers', { image = 'kafka', replicas = 1, args = [] as string[] } = {}) =>
  ({
    ...{ kind: 'StatefulSet', metadata: { name, namespace: 'shop' } },
    spec: { serviceName, replicas, template: { spec: { containers: [{ name, image, args }] } } },
  }) as unknown as StatefulSet;

describe('a backup of several StatefulSets', () => {
  const all = [
    setOf('a'),
    setOf('b'),
    setOf('c', 'own', { args: ['b-0.peers'] }),
    setOf('idle', 'peers', { replicas: 0 }),
    setOf('cache', 'peers', { image: 'redis' }),
    setOf('stranger', 'other'),
  ];

  it('has the sets that are linked, unless a DataPolicy lists others', () => {
    expect(partnersAmong(all[0], all, ['a']).map(nameOf)).toEqual(['b', 'c']);
    expect(partnersAmong(all[0], all, ['a', 'idle', 'stranger']).map(nameOf)).toEqual(['idle', 'stranger']);
  });

  it("leaves a test's NetworkPolicy to the first set, and drops a partner's own", async () => {
    const open = { kind: 'NetworkPolicy', metadata: { name: 'open' }, spec: { podSelector: {}, egress: [{}] } };
    const status = { bytes: 0, files: [], partners: [{ name: 'b' }] };
    const backup = { metadata: { namespace: 'shop' }, spec: { statefulSet: 'b', profile: 'kafka' }, status };
    const context = contextOf({ client: { list: async () => ({ items: [] }) } });
    const objectsOf = async (mode) =>
      (
        await targetOf(context, { backup, manifests: [open, all[1]] }, { namespace: 'copy', mode, isLaterPart: true })
      ).objects.map(nameOf);
    expect([await objectsOf(MODES.test), await objectsOf(MODES.create)]).toEqual([[], ['open']]);
  });

  it('is complete only if every set is, and gives each set its own claims back', () => {
    const saved = (name: string, notSaved = []) => ({
      name,
      volumes: [{ claim: `logs-${name}-0` }],
      inventory: { complete: notSaved.length === 0, saved: [], notSaved, claimSizes: { data: name } },
    });
    const status = joinSets([saved('a'), saved('b', [{ name: 'Secret b', reason: '' }])]);
    expect(status.inventory).toMatchObject({ complete: false, notSaved: [{ name: 'Secret b' }] });
    const service = { kind: 'Service', metadata: { name: 'peers' } };
    const manifests = joinManifests([all[0], all[1], all[3]].map((set) => [service, set]));
    const sets = splitSets({ backup: { spec: { statefulSet: 'a' }, status } as Backup, manifests });
    expect(sets.map((each) => each.manifests.map(nameOf).join())).toEqual(['peers,a,idle', 'peers,b']);
    expect(sets.map(({ backup }) => isPartner(backup))).toEqual([false, true]);
    expect(sets.map(({ backup }) => backup.status)).toMatchObject(
      ['a', 'b'].map((name) => ({ volumes: saved(name).volumes, inventory: { claimSizes: { data: name } } })),
    );
  });
});
