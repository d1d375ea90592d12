// Finds and checks the ZooKeeper ensemble of a Kafka cluster that does not use KRaft. ZooKeeper's data is not saved: a
// restore starts ZooKeeper empty, and recreates the topics through Kafka.
import { OperationError } from '../../../base/context.ts';
import type { ClusterBackup } from '../../cluster-backup.ts';
import { outsiderIn } from '../../zookeeper/backup/plan.ts';
import { zookeeper } from '../../zookeeper/profile.ts';
import { askClientPort } from '../../zookeeper/server.ts';
import { ZOOKEEPER_CONNECT } from './commands.ts';
import { zooKeeperHosts } from './decide.ts';

export const zooKeeperStore: NonNullable<ClusterBackup['metadataStore']> = {
  title: 'ZooKeeper',
  profile: zookeeper,
  async hosts(brokers) {
    const session = await brokers.session();
    // Ignore errors, because a broker may be down. If the cluster uses ZooKeeper and no broker returns its address,
    // `whyZooKeeperUnfit` refuses the backup later.
    const answers = session.members.map((member) => session.exec(member, ZOOKEEPER_CONNECT).catch(() => ''));
    return [...new Set((await Promise.all(answers)).flatMap(zooKeeperHosts))];
  },
  async check(store) {
    const { name = '', namespace = '' } = store.set.metadata;
    const session = await store.session();
    const answers = await Promise.all(session.members.map((each) => askClientPort(session, each).catch(() => [])));
    const servers = answers.flat().filter(({ serves, ensemble }) => serves && ensemble?.length !== 0);
    if (servers.length === 0)
      throw new OperationError(
        `no ZooKeeper server of sts/${name} reports its ensemble on the plain client port. See: perdure why sts/${name} -n ${namespace}`,
      );
    const [outsider] = servers.flatMap((server) => outsiderIn(server, name, namespace) ?? []);
    if (outsider !== undefined)
      throw new OperationError(`a restored ZooKeeper would join ${outsider}, which is not a pod of sts/${name}`);
  },
};
