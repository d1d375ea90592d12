import type { Database } from '../database.ts';
import { fileKey } from '../patterns.ts';
import { rabbitmq } from './profile.ts';

export const RABBITMQ: Database = {
  name: 'RabbitMQ',
  images: /^rabbitmq$/,
  server: /^rabbitmq-server$/,
  hasLeader: false,
  votes: true,
  storage: {
    data: {
      variables: ['RABBITMQ_MNESIA_DIR', 'RABBITMQ_MNESIA_BASE'],
      file: fileKey('(?:RABBITMQ_)?MNESIA_(?:DIR|BASE)'),
    },
    usualPaths: ['/var/lib/rabbitmq'],
    configPaths: ['/etc/rabbitmq/rabbitmq-env.conf'],
  },
  knownImage: () => ({
    repository: 'rabbitmq',
    data: '/var/lib/rabbitmq/mnesia',
    volumes: ['/var/lib/rabbitmq'],
    user: 'root',
  }),
  peerPorts: [4369, 25672],
  quorumProbes: /cluster_status|node-is-quorum-critical/,
  slowClients: /^(rabbitmq-diagnostics|rabbitmqctl)$/,
  profile: rabbitmq,
  hasFixedPasswords: true,
};
