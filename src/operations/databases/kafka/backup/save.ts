import { OperationError } from '../../../base/context.ts';
import { listed } from '../../../base/text.ts';
import type { SaveAccess, Saved } from '../../cluster-backup.ts';
import { Client } from '../client.ts';
import { CLEAN, program, RECORDS, readReport } from './commands.ts';
import {
  countsOf,
  foreignHosts,
  hiddenTopics,
  type Index,
  indexOf,
  names,
  rows,
  whyNoBroker,
  whyNotWhole,
  whyRolesUnfit,
  whyZooKeeperUnfit,
} from './decide.ts';

function refuse(why: string | null): void {
  if (why !== null) throw new OperationError(why);
}

/**
 * Picks a healthy broker for the backup. A broker that is cut off from the controller could direct the backup to former
 * partition leaders, which lack the newest records.
 */
function healthyBroker({ data }: SaveAccess, client: Client): string {
  const found = data.members.find(({ name, healthy }) => healthy?.value === true && client.nodes.get(name)?.isBroker);
  if (found !== undefined) return found.name;
  throw new OperationError(whyNoBroker(data.members));
}

const directoriesOf = async (client: Client): Promise<readonly string[]> =>
  [...(await client.space()).values()].flatMap(({ partitions }) => [...partitions.keys()]);

export async function save(access: SaveAccess): Promise<Saved<Index>> {
  const { set, data, metadataStore } = access;
  const session = await access.session();
  const client = await Client.of(session);
  const membership = {
    replicas: session.members.length + session.absent.length,
    nodes: [...client.nodes.values()],
    facts: data.members,
  };
  refuse(whyRolesUnfit(membership) ?? whyZooKeeperUnfit(membership, metadataStore));
  const member = healthyBroker(access, client);
  access.defer('remove temporary files', (later) =>
    Promise.all([...client.nodes.keys()].map((name) => later.text(name, CLEAN))),
  );

  const directories = await directoriesOf(client);
  const description = await access.text(member, program('describe'));
  refuse(whyNotWhole(description, membership));
  const addresses = session.members.flatMap(({ pod }) => pod.status?.podIP ?? []);
  const foreign = foreignHosts(description, addresses, set.metadata.namespace ?? '');
  if (foreign.length > 0)
    refuse(
      `the brokers advertise ${listed(foreign)}, which would lead a restore to this cluster. Select a listener that advertises the pods, with spec.connection.port in the DataPolicy`,
    );
  const suspects = hiddenTopics(description, directories);
  // A topic that is on disk but not in the description may be hidden from this login. It may also have just been
  // deleted. List the directories again to rule out that race.
  const hidden =
    suspects.length === 0
      ? []
      : hiddenTopics(description, await directoriesOf(client)).filter((name) => suspects.includes(name));
  if (hidden.length > 0)
    refuse(
      `the brokers have files of ${listed(hidden)}, but do not list them. Allow the login to describe and read every topic. If the topics were deleted, move their leftover directories away`,
    );

  const name = access.name.replace(/[^\w-]/g, '-');
  await access.save(RECORDS, member, program('save', name));
  const report = await access.text(member, readReport(name));
  const maySplit = rows(report, 'moving').length > 0 && names(description, 'topic').includes('__transaction_state');
  const missing = rows(report, 'missing').map(([name = '', reason = '']) => ({ name, reason }));
  if (metadataStore !== undefined)
    missing.push({
      name: `other applications' znodes in sts/${metadataStore}`,
      reason: 'a restore starts ZooKeeper empty',
    });
  const { usesZooKeeper, cluster } = client.nodes.get(member)!;
  return {
    index: { ...indexOf(report), ...(usesZooKeeper && cluster !== null && { zooKeeperCluster: cluster }) },
    member,
    guarantee: `each partition has every record that was committed before the backup, and consumer offsets are no newer than the records${maySplit ? '; a transaction that committed during the backup may be incomplete' : ''}`,
    isConsistent: !maySplit,
    counts: countsOf(report, false),
    missing,
  };
}
