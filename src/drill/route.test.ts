import { describe, expect, it } from 'vitest';
import { OperationError } from '../operations/base/context.ts';
import { chooseRoute, type RouteInput } from './route.ts';

const members = [0, 1, 2].map((n) => ({
  metadata: { name: `db-${n}` },
  spec: { hostname: `db-${n}`, subdomain: 'headless' },
  status: { podIP: `10.0.0.${n}` },
}));
const pinned = (n: number) => ({ selector: { 'statefulset.kubernetes.io/pod-name': `db-${n}` } });

/** Name: the ordinals that it selects, its spec, and its target port. */
const SERVICES: Readonly<Record<string, readonly [number[], object?, number?]>> = {
  headless: [[0, 1, 2], { clusterIP: 'None' }],
  all: [[0, 1, 2]],
  primary: [[1]],
  replicas: [[0, 2]],
  metrics: [[1], {}, 9187],
  'pod-0': [[0], pinned(0)],
  'pod-1': [[1], pinned(1)],
};

function routeAmong(names: readonly string[], more: Partial<RouteInput> = {}) {
  const services = names.map((name) => ({
    metadata: { name },
    spec: { ports: [{ name: 'sql', port: 80 }], ...SERVICES[name]?.[1] },
  }));
  const slices = names.map((name) => ({
    metadata: { labels: { 'kubernetes.io/service-name': name } },
    ports: [{ name: 'sql', port: SERVICES[name]?.[2] ?? 5432 }],
    endpoints: SERVICES[name]?.[0].map((n) => ({ addresses: [`10.0.0.${n}`] })),
  }));
  return chooseRoute({ services, slices, members, leader: 'db-1', port: 5432, ...more } as unknown as RouteInput);
}

describe('chooseRoute', () => {
  it.each([
    [['headless', 'metrics', 'replicas', 'all', 'primary'], 'primary'],
    [['headless', 'replicas', 'all'], 'all'],
    [['headless', 'pod-1'], 'pod-1'],
    [['pod-0', 'pod-1', 'all'], 'all'],
  ])('among %s, takes %s', (names, service) =>
    expect(routeAmong(names)).toEqual({ service, hosts: [service], port: 80 }));

  it("falls back to the members' own names", () => {
    expect(routeAmong(['headless', 'replicas', 'metrics', 'pod-0', 'pod-1'])).toEqual({
      service: 'headless',
      hosts: ['db-0.headless', 'db-1.headless', 'db-2.headless'],
      port: 5432,
    });
  });

  it("keeps the members' own names when the user names the headless Service with a port", () => {
    expect(routeAmong(['headless'], { wanted: 'headless:6432' })).toEqual({ ...routeAmong(['headless']), port: 6432 });
  });

  it('takes the widest Service for a database without a single leader', () => {
    expect(routeAmong(['primary', 'all'], { leader: undefined }).service).toBe('all');
  });

  it('takes the Service and port that the user names', () => {
    expect(routeAmong(['primary', 'replicas'], { wanted: 'replicas:6432' })).toMatchObject({
      hosts: ['replicas'],
      port: 6432,
    });
    expect(() => routeAmong(['primary'], { wanted: 'other' })).toThrow(OperationError);
    expect(() => routeAmong(['metrics'])).toThrow(OperationError);
  });
});
