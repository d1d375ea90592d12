import { commandLine } from '../../base/facts/settings.ts';
import type { Database } from '../database.ts';
import { fileKey, option } from '../patterns.ts';
import { mongodb } from './profile.ts';
import { SYMPTOMS } from './service.ts';

export const MONGODB: Database = {
  name: 'MongoDB',
  images: /^(mongo|mongodb|mongodb-(community|enterprise)-server|percona-server-mongodb)$/,
  server: /^mongod$/,
  hasLeader: true,
  votes: true,
  role(container, settings, setName) {
    if (/(^|[\s/])mongos(\s|$)/.test(commandLine(container))) return { votes: false, storesData: false };
    // An arbiter starts like any other member and gets its role from rs.addArb(), so an arbiter can be recognized only
    // by the word "arbiter" in a name or variable.
    return { storesData: !/arbiter/.test(`${setName} ${container.name}`) && !/^\w+=arbiter$/im.test(settings) };
  },
  storage: {
    data: { option: option('--dbpath'), file: fileKey(String.raw`(?:storage\.)?db[Pp]ath`) },
    usualPaths: ['/data/db', '/data/configdb'],
  },
  knownImage: (_image, settings) => ({
    repository: 'mongo',
    data: /configsvr/.test(settings) ? '/data/configdb' : '/data/db',
    volumes: ['/data/db', '/data/configdb'],
    user: 'root',
    scratch: [{ path: '/tmp', movedBy: /unix(Domain)?Socket/i }],
    entrypoint: { variables: /^MONGO_INITDB_/ },
  }),
  peerPorts: [27017],
  replicationSettings: /repl|shardsvr|configsvr|\.conf|--config/i,
  quorumProbes: /\brs\.status/,
  slowClients: /^(mongo|mongosh)$/,
  // The options of the MMAPv1 storage engine.
  removedOptions: {
    since: 4.2,
    options: ['--smallfiles', '--noprealloc', '--nssize', '--quota', '--quotaFiles', '--repairpath'],
  },
  removedClient: { since: 6, name: 'mongo', replacement: 'mongosh' },
  symptoms: SYMPTOMS,
  profile: mongodb,
  tls: { port: 27017 },
};
