import { resources } from '../../src/testing/index.ts';
import type { Place } from './take.ts';

export interface SetOptions {
  readonly replicas?: number;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly container?: object;
  readonly pod?: object;
  readonly spec?: object;
  readonly claims?: object | boolean;
}

const LABELS = { app: 'web' };

export const template = ({ annotations = {}, container = {}, pod = {} }: SetOptions): object => ({
  metadata: { labels: LABELS, annotations },
  spec: {
    terminationGracePeriodSeconds: 5,
    containers: [{ name: 'db', image: 'example/db:1', ...container }],
    ...pod,
  },
});

export const set = (options: SetOptions = {}): object => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'web' },
  spec: {
    serviceName: 'web',
    replicas: options.replicas ?? 2,
    selector: { matchLabels: LABELS },
    template: template(options),
    ...(options.claims === undefined || options.claims === false
      ? {}
      : {
          volumeClaimTemplates: [
            {
              metadata: { name: 'data' },
              spec: {
                accessModes: ['ReadWriteOnce'],
                resources: { requests: { storage: '1Gi' } },
                ...(options.claims === true ? {} : options.claims),
              },
            },
          ],
        }),
    ...options.spec,
  },
});

export const service = (spec: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { clusterIP: 'None', selector: LABELS, ports: [{ name: 'db', port: 5432 }], ...spec },
});

const inSpace = (object: object, namespace: string): object => {
  const { metadata } = object as { readonly metadata: object };
  return { ...object, metadata: { namespace, ...metadata } };
};

/** Applies objects in the namespace of the place. */
export const put = ({ cluster, space }: Place, ...objects: readonly object[]): Promise<unknown> =>
  cluster.apply(objects.map((object) => inSpace(object, space)));

export const ready = ({ cluster, space }: Place, count: number, name = 'web'): Promise<unknown> =>
  cluster.waitFor(
    { ...resources.STATEFUL_SETS, namespace: space },
    name,
    ({ metadata, status }) =>
      status.observedGeneration === metadata.generation &&
      (status.readyReplicas ?? 0) === count &&
      status.replicas === count,
  );

/** A set with its service, all Ready. */
export async function up(place: Place, options: SetOptions = {}): Promise<void> {
  await put(place, service(), set(options));
  await ready(place, options.replicas ?? 2);
}

export const patch = ({ cluster, space }: Place, resource: object, name: string, change: unknown): Promise<unknown> =>
  cluster.client.patch({ ...(resource as typeof resources.PODS), namespace: space }, name, 'merge', change);

export const patchSet = (place: Place, spec: object): Promise<unknown> =>
  patch(place, resources.STATEFUL_SETS, 'web', { spec });

export const remove = ({ cluster, space }: Place, resource: object, name: string): Promise<unknown> =>
  cluster.client.delete({ ...(resource as typeof resources.PODS), namespace: space }, name);

export const later = ({ cluster }: Place, ms = 60_000): Promise<void> => cluster.advance(ms);
export const simulate = (key: string, value = 'true') => ({ [`simulate.perdure.dev/${key}`]: value });
