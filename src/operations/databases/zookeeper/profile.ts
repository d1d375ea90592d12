import { askEach, type Driver } from '../driver.ts';
import type { DataProfile } from '../profile.ts';
import { clusterBackup } from './backup/driver.ts';
import { reportOf } from './reports.ts';
import { ask, type Server } from './server.ts';

const observe: Driver['observe'] = async (session) => {
  const servers = new Map<string, Server>();
  const reports = await askEach(session.members, async (member) => {
    servers.set(member.name, await ask(session, member));
    return {};
  });
  for (const [name, server] of servers) reports[name] = reportOf(server, [...servers.values()]);
  return reports;
};

export const zookeeper: DataProfile = {
  name: 'zookeeper',
  images: ['zookeeper'],
  unit: 'transactions',
  votes: true,
  reports: ['writes'],
  observe: [],
  driver: { observe },
  timeoutSeconds: 10,
  clusterBackup,
};
