import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';
import { zookeeper } from './profile.ts';

export const ZOOKEEPER: Database = {
  name: 'ZooKeeper',
  images: /^(zookeeper|kubernetes-zookeeper|cp-zookeeper)$/,
  server: /^zkServer\.sh$/,
  hasLeader: true,
  votes: true,
  storage: {
    data: {
      option: option('--data_dir'),
      variables: ['ZOO_DATA_DIR', 'ZOOKEEPER_DATA_DIR'],
      file: fileKey('dataDir'),
      precedence: 'file-only',
    },
    log: {
      option: option('--data_log_dir'),
      variables: ['ZOO_DATA_LOG_DIR', 'ZOOKEEPER_DATA_LOG_DIR'],
      file: fileKey('dataLogDir'),
      precedence: 'file-only',
    },
    usualPaths: ['/data', '/datalog', '/var/lib/zookeeper'],
    configPaths: ['/conf/zoo.cfg'],
  },
  knownImage: () => ({
    repository: 'zookeeper',
    data: '/data',
    log: '/datalog',
    volumes: ['/data', '/datalog'],
    user: 'root',
    scratch: [{ path: '/conf', movedBy: /ZOO_CONF_DIR/ }],
  }),
  peerPorts: [2888, 3888],
  stopsQuickly: true,
  slowClients: /^zkCli\.sh$/,
  unsafeSettings: /forceSync=no\b/i,
  profile: zookeeper,
};
