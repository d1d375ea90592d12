import { commandLine } from '../../base/facts/settings.ts';
import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';
import { ZOOKEEPER } from '../zookeeper/index.ts';
import { kafka } from './profile.ts';

export const KAFKA: Database = {
  name: 'Kafka',
  images: /^(kafka|cp-kafka|cp-server|kafka-native)$/,
  server: /^kafka-server-start(\.sh)?$/,
  hasLeader: false,
  votes: true,
  // Only KRaft controllers vote.
  role: (_container, settings) => ({
    votes: /process[._]roles\s*=(.*)/i.exec(settings)?.[1]?.includes('controller') ?? false,
  }),
  runsInstead: (container) => (/zookeeper-server-start/.test(commandLine(container)) ? ZOOKEEPER : undefined),
  storage: {
    data: {
      option: option(String.raw`log\.dirs?`),
      variables: ['KAFKA_LOG_DIRS', 'KAFKA_CFG_LOG_DIRS'],
      file: fileKey(String.raw`log\.dirs?`),
    },
    usualPaths: ['/var/lib/kafka', '/tmp/kraft-combined-logs', '/tmp/kafka-logs'],
    configPaths: ['/mnt/shared/config'],
    rejectsLostAndFound: true,
  },
  knownImage: ({ name }, settings) =>
    name === 'cp-kafka'
      ? { repository: 'confluentinc/cp-kafka', data: '/var/lib/kafka/data', volumes: ['/var/lib/kafka/data'] }
      : {
          repository: 'apache/kafka',
          // The default data directory depends on the settings, because the image discards its default configuration
          // file as soon as the user supplies any setting.
          data: /process[._]roles/i.test(settings) ? '/tmp/kafka-logs' : '/tmp/kraft-combined-logs',
          user: 'non-root',
        },
  slowClients: /^kafka-[\w-]+(\.sh)?$/,
  unsafeSettings: /unclean[._]leader[._]election[._]enable *= *true\b/i,
  profile: kafka,
};
