// A leader whose volume cannot leave its node would stay down for as long as that node is drained. If its database can
// fail over, its eviction waits, and the operator restarts it on a standby's volume instead (recovery/failover).
import { NODES, PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES } from '../../client/resources.ts';
import { isCordoned, namesNode, topologyOf } from '../base/facts/node-facts.ts';
import { claimNames } from '../base/facts/pod-facts.ts';
import { failoverCondition } from '../base/failover.ts';
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { DatabaseClient } from './database-client.ts';
import type { Observation } from './executor.ts';
import { gate } from './reasons.ts';

export async function whySwitchesFirst(database: DatabaseClient, found: Observation, pod: Pod): Promise<Reason | null> {
  const { client } = database;
  const { status, now, facts } = found.snapshot;
  const { name = '' } = pod.metadata;
  const [claimName] = claimNames(pod);
  const canFailOver = status.failover?.leader === name && failoverCondition(status, now)?.status === 'True';
  if (!canFailOver || claimName === undefined || pod.spec.nodeName === undefined) return null;
  if (!isCordoned(await client.get<Node>(NODES, pod.spec.nodeName))) return null;
  const claims = { ...PERSISTENT_VOLUME_CLAIMS, namespace: facts.namespace };
  const { spec } = await client.get<PersistentVolumeClaim>(claims, claimName);
  const volume = await client.get<PersistentVolume>(PERSISTENT_VOLUMES, spec.volumeName ?? '');
  if (!topologyOf(volume)?.some(namesNode)) return null;
  return gate.SwitchingVolumes({ loss: await database.lossInSwitchover(found, name) });
}
