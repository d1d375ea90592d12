import { listed } from '../../../base/text.ts';
import { type CountRow, JoinedOtherCluster, type RestoreAccess } from '../../cluster-backup.ts';
import { Client } from '../client.ts';
import { CLEAN, program, RECORDS, readReport } from './commands.ts';
import { countsOf, foreignHosts, type Index, isSource, names, rows } from './decide.ts';

const FORMING_MS = 10 * 60_000;

const brokersOf = async (access: RestoreAccess<Index>) => {
  const client = await Client.of(await access.session());
  const [silent] = client.silent.values();
  if (silent !== undefined) throw new Error(silent);
  return client
    .members(({ isBroker }) => isBroker)
    .map((peer) => ({
      ...peer,
      id: `${client.nodes.get(peer.name)!.id}`,
      cluster: client.nodes.get(peer.name)!.cluster,
    }));
};

/**
 * Waits until the restored members have formed a Kafka cluster, and returns the name of one broker pod. Throws if they
 * have joined brokers of another cluster, such as the one that was backed up.
 */
async function ownCluster(access: RestoreAccess<Index>): Promise<string> {
  let brokers: Awaited<ReturnType<typeof brokersOf>> = [];
  let description = '';
  const hasFormed = async (): Promise<boolean> => {
    brokers = await brokersOf(access);
    description = await access.text(brokers[0]!.name, program('describe'));
    return brokers.every(({ id }) => names(description, 'broker').includes(id));
  };
  await access.until('the members have formed a cluster', hasFormed, FORMING_MS);
  const addresses = brokers.flatMap(({ pod }) => pod.status?.podIP ?? []);
  const isForeign =
    names(description, 'broker').length > brokers.length ||
    foreignHosts(description, addresses, access.set.metadata.namespace ?? '').length > 0 ||
    isSource(
      access.index,
      brokers.map(({ cluster }) => cluster),
      description,
    );
  if (isForeign)
    throw new JoinedOtherCluster(
      'the members lead to brokers of another cluster, so nothing was restored. Check advertised.listeners, and the controller quorum or zookeeper.connect',
    );
  return brokers[0]!.name;
}

export async function restore(access: RestoreAccess<Index>): Promise<void> {
  const { isTest, index } = access;
  const broker = await ownCluster(access);
  if (isTest) return access.feed(RECORDS, broker, program('load-test'));
  await access.feed(RECORDS, broker, program('load', 'load'));
  const kept = rows(await access.text(broker, readReport('load')), 'kept');
  await access.text(broker, CLEAN);
  for (const [topic, saved] of kept)
    access.warn(
      'guarded',
      `topic ${topic} has retention.ms=-1, which keeps the restored records that Kafka would delete within a day. To turn retention on again: kafka-configs.sh --bootstrap-server BROKER --alter --topic ${topic} ${saved ? `--add-config retention.ms=${saved}` : '--delete-config retention.ms'}`,
    );
  if (index.renumbered.length > 0)
    access.warn(
      'next-step',
      `offsets have changed in ${listed(index.renumbered)}. Those of consumer groups were translated; reset any that applications store themselves`,
    );
}

export async function count(access: RestoreAccess<Index>): Promise<readonly CountRow[]> {
  const [broker] = await brokersOf(access);
  return countsOf(await access.text(broker!.name, program('count')), !access.isTest);
}
