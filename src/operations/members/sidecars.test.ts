import { expect, it } from 'vitest';
import { containerFor, PROFILES, profileFor } from './index.ts';

it.each(PROFILES.map(({ images }) => images[0]))('does not take an exporter for %s', (image) => {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const containers = [
    { name: 'stats', image: `${image}-exporter:1`, volumeMounts },
    { name: 'metrics', image: `${image}:1`, volumeMounts },
    { name: 'main', image: `${image}:1`, volumeMounts },
  ];
  const setOf = (containers) => ({
    metadata: { name: 'db' },
    spec: { template: { spec: { containers } }, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
  });
  const set = setOf(containers);
  expect(containerFor(set, profileFor(set, PROFILES)).name).toBe('main');
  expect(profileFor(setOf(containers.slice(0, 1)), PROFILES)).toBeUndefined();
});
