import { expect, it } from 'vitest';
import { PROFILES } from '../data/index.ts';
import type { StatefulSet } from '../why/observed.ts';
import { set } from '../why/testing/objects.ts';
import { firstClaims, loader, namesNeeded } from './index.ts';

const db = set({
  spec: {
    ordinals: { start: 3 },
    template: {
      spec: {
        securityContext: { runAsUser: 999 },
        imagePullSecrets: [{ name: 'registry' }],
        initContainers: [{ name: 'init', image: 'busybox', envFrom: [{ configMapRef: { name: 'scripts' } }] }],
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
            ],
          },
        ],
        volumes: [
          { name: 'config', configMap: { name: 'config' } },
          { name: 'all', projected: { sources: [{ secret: { name: 'keys' } }, { downwardAPI: {} }] } },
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

it('loads data as the database itself, and runs nothing of it', () => {
  const profile = PROFILES.find(({ name }) => name === 'postgresql')!;
  expect(firstClaims(db).map(({ metadata }) => metadata.name)).toEqual(['data-web-3']);
  const { spec } = loader(db, profile);
  expect(spec?.securityContext).toEqual({ runAsUser: 999 });
  expect(spec?.volumes).toEqual([{ name: 'data', persistentVolumeClaim: { claimName: 'data-web-3' } }]);
  expect(spec?.containers).toHaveLength(1);
  const [container] = spec?.containers ?? [];
  expect(container).toMatchObject({ image: 'postgres:17', volumeMounts: [{ name: 'data', mountPath: '/data' }] });
  expect(container).not.toHaveProperty('livenessProbe');
  expect(container).not.toHaveProperty('args');
});
