// Finds the Services through which clients reach a database.

import { SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import { selects } from '../../base/facts/selects.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { containerFor } from '../../members/select.ts';
import type { Reads } from '../cached-reads.ts';

interface Port {
  readonly port: number;
  readonly targetPort?: number | string;
}

export const servicesIn = async (client: Reads, namespace: string): Promise<readonly KubeObject[]> =>
  (await client.list<KubeObject>({ ...SERVICES, namespace })).items;

export const leadsTo = ({ spec }: KubeObject, labels: Labels | undefined): boolean =>
  Object.keys(spec.selector ?? {}).length > 0 && selects({ matchLabels: spec.selector }, labels);

/** Whether all of a Service's ports belong to other containers than the server, as those of an exporter do. */
function isForSidecars({ spec }: KubeObject, set: StatefulSet): boolean {
  const server = containerFor(set, undefined);
  const ports: readonly Port[] = spec.ports ?? [];
  const ofSidecars = set.spec.template.spec.containers
    .filter((each) => each !== server)
    .flatMap((each) => each.ports ?? []);
  const isOfSidecar = ({ port, targetPort = port }: Port): boolean =>
    ofSidecars.some(({ name, containerPort }) => targetPort === name || targetPort === containerPort);
  return ports.length > 0 && ports.every(isOfSidecar);
}

/** Whether a Service leads to the server in the pods of `set`, which have these labels. */
export const servesClientsOf = (
  service: KubeObject,
  set: StatefulSet,
  labels = set.spec.template.metadata?.labels,
): boolean => leadsTo(service, labels) && !isForSidecars(service, set);
