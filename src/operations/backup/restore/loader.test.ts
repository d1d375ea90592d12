import { expect, it } from 'vitest';
import type { StatefulSet } from '../../base/observed.ts';
import { set } from '../../base/testing/objects.ts';
import { PROFILES } from '../../members/index.ts';
import { namesNeeded } from '../../workload/references.ts';
import { loaderPod } from './loader.ts';
import { storageOf } from './storage.ts';

const db = set({
  spec: {
    ordinals: { start: 3 },
    template: {
      spec: {
        securityContext: { runAsUser: 999 },
        imagePullSecrets: [{ name: 'registry' }],
        initContainers: [
          {
            name: 'init',
            image: 'busybox',
            envFrom: [{ configMapRef: { name: 'scripts' } }],
            env: [{ name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
          },
        ],
        containers: [
          { name: 'exporter', image: 'exporter:1' },
          {
            name: 'db',
            image: 'postgres:17',
            args: ['-cfsync=on'],
            livenessProbe: { exec: { command: ['false'] } },
            env: [{ name: 'POSTGRES_PASSWORD', valueFrom: { secretKeyRef: { name: 'password', key: 'p' } } }],
            volumeMounts: [
              { name: 'data', mountPath: '/data' },
              { name: 'config', mountPath: '/etc/db' },
              { name: 'uploads', mountPath: '/uploads' },
              { name: 'cache', mountPath: '/cache' },
            ],
          },
        ],
        volumes: [
          { name: 'config', configMap: { name: 'config' } },
          { name: 'uploads', persistentVolumeClaim: { claimName: 'uploads' } },
          { name: 'cache', emptyDir: {} },
          { name: 'all', projected: { sources: [{ secret: { name: 'keys', optional: true } }, { downwardAPI: {} }] } },
        ],
      },
    },
  },
}) as StatefulSet;

it('finds every ConfigMap and Secret without which a pod does not start', () => {
  const { configMaps, secrets } = namesNeeded(db);
  expect([[...configMaps].sort(), [...secrets].sort()]).toEqual([
    ['config', 'scripts'],
    ['keys', 'password', 'registry'],
  ]);
});

it('does not need an optional Secret', () => {
  expect([...namesNeeded(db, { optional: false }).secrets]).toEqual(['password']);
});

const profile = PROFILES.find(({ name }) => name === 'postgresql')!;
const storageFor = (inventory?: object, set = db) =>
  storageOf({
    set,
    profile,
    backup: { spec: {}, status: { bytes: 1, inventory } },
    volumes: [],
    claimSizes: inventory?.claimSizes ?? {},
    saved: [],
  });
const on = (volume: string) => ({ locations: [{ role: 'data', path: '/x', volume }] });
const sizes = (claims) => claims.map(({ metadata, spec }) => `${metadata.name} ${spec.resources.requests.storage}`);

it('makes the claims of all members as large as the largest was', () => {
  const { newClaims, laterClaims } = storageFor({ ...on('data'), claimSizes: { data: '500Gi' } });
  expect(sizes([...newClaims, ...laterClaims])).toEqual(['data-web-3 500Gi', 'data-web-4 500Gi', 'data-web-5 500Gi']);
  expect(storageFor({ ...on('data'), claimSizes: { data: '1Mi' } }).laterClaims).toEqual([]);
});

it('demands a new claim for data on a claim that the pod template names, also in format 1', () => {
  expect(sizes(storageFor(on('uploads')).newClaims)).toContain('uploads 1Gi');
  expect(sizes(storageFor(on('data')).otherClaims)).toEqual(['uploads 1Gi']);
  const { newClaims, guessed } = storageFor(undefined, { ...db, spec: { ...db.spec, volumeClaimTemplates: [] } });
  expect([sizes(newClaims), guessed]).toEqual([['uploads 1Gi'], ['uploads']]);
});

it("loads as the member, after its init containers, and cannot write to a volume that isn't new", () => {
  const { metadata, spec } = loaderPod({ set: db, profile, storage: storageFor(on('data')) });
  expect([metadata.name, metadata.labels, spec.hostname]).toEqual(['web-restore', {}, 'web-3']);
  expect(spec.securityContext).toEqual({ runAsUser: 999 });
  expect(spec.initContainers).toMatchObject([{ name: 'init', env: [{ name: 'POD', value: 'web-3' }] }]);
  expect(spec.containers).toHaveLength(1);
  const [container] = spec.containers;
  const readOnly = container.volumeMounts.filter((mount) => mount.readOnly).map(({ name }) => name);
  expect([container.image, readOnly]).toEqual(['postgres:17', ['config', 'uploads']]);
  expect(container).not.toHaveProperty('livenessProbe');
  expect(container).not.toHaveProperty('args');
});

it('mounts no configuration over the files that it loads', () => {
  const storage = storageFor({ locations: [{ role: 'data', path: '/etc', volume: 'data' }] });
  expect(JSON.stringify(loaderPod({ set: db, profile, storage }).spec.containers)).not.toContain('/etc/db');
});

it("loads an emptyDir in the member's own pod", () => {
  const { metadata, spec } = loaderPod({ set: db, profile, storage: storageFor(on('cache')) });
  const names = (containers) => containers.map(({ name }) => name);
  expect([metadata.name, names(spec.initContainers), names(spec.containers)]).toEqual([
    'web-3',
    ['init', 'perdure-restore'],
    ['exporter', 'db'],
  ]);
});
