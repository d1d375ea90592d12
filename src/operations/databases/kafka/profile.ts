import { commandLine } from '../../base/facts/settings.ts';
import { unless } from '../../base/member-facts.ts';
import type { Driver, Report } from '../driver.ts';
import type { DataProfile } from '../profile.ts';
import { afterLeave, afterRollout, cancelDrain, drain } from './actions.ts';
import { kafkaBackup } from './backup/index.ts';
import { Client } from './client.ts';
import { scaleUp } from './scale-up.ts';
import { ownReport, reportOf, whyQueryFailed, whyUnknownStays } from './verdicts.ts';

const observe: Driver['observe'] = async (session) => {
  const client = await Client.of(session);
  const [cluster, format] = await Promise.all([
    client.cluster().catch((error: Error) => error),
    client.format().catch(() => null),
  ]);
  const reports: Record<string, Report> = {};
  for (const [name, node] of client.nodes) {
    if (cluster instanceof Error) {
      const unknown = unless(whyQueryFailed([...client.nodes.values()], cluster.message));
      reports[name] = { ...ownReport(node), healthy: unknown, mayStop: unknown, mayLeave: unknown };
    } else {
      const report = reportOf(node, cluster);
      const stays = session.members.some((member) => member.name === name && !member.leaving);
      // The throttles of a rebalancing also slow a replica that is catching up, and only its next step removes them.
      const mayBeThrottled = stays && report.healthy?.why?.reason === 'KafkaOutOfSync';
      reports[name] = { ...report, format, ...(mayBeThrottled && { interrupted: true }) };
    }
  }
  const leaving = cluster instanceof Error ? {} : { mayLeave: unless(whyUnknownStays(cluster)) };
  for (const name of session.absent) reports[name] = leaving;
  for (const [name, silent] of client.silent) reports[name] = { silent, ...leaving };
  return reports;
};

/** The profile for brokers, KRaft controllers, and nodes that have both roles. */
export const kafka: DataProfile = {
  name: 'kafka',
  images: ['kafka', 'cp-kafka', 'cp-server'],
  // Exclude containers that use a Kafka image to run ZooKeeper.
  matches: (container) => !commandLine(container).includes('zookeeper-server-start'),
  unit: 'records',
  votes: true,
  verdicts: true,
  reports: ['identity', 'writes', 'soleCopies'],
  observe: [],
  driver: { observe, actions: { drain, cancelDrain, afterLeave, afterRollout } },
  scaleUp,
  clusterBackup: kafkaBackup,
  timeoutSeconds: 40,
  idleSeconds: 600,
};
