import { SAFETY_FACTS } from '../../base/member-facts.ts';
import type { Action, Session, Task } from '../driver.ts';
import type { DataProfile } from '../profile.ts';
import { dumpBackup, physicalBackup } from './backup/index.ts';
import { execute, type Sample, sampleAll, shutdownOf } from './client.ts';
import { groupOf, groupReports, lagOf } from './group.ts';
import { beforeStop, cancelDrain, drain, type Plan } from './group-actions.ts';
import { replicationDriver } from './replication.ts';

const COMMON = {
  images: ['mysql', 'mysql-server', 'percona', 'percona-server'],
  unit: 'transactions',
  observe: [],
  hasUnloggedWrites: true as const,
  backup: dumpBackup('mysql'),
  physicalBackup: physicalBackup('mysql'),
};

export const mysql: DataProfile = {
  ...COMMON,
  name: 'mysql',
  votes: false,
  reports: SAFETY_FACTS,
  driver: replicationDriver('mysql'),
  shutdown: shutdownOf('mysql'),
};

const sampleGroup = (session: Session) =>
  sampleAll(session, 'mysql', 5, (samples) => {
    const group = groupOf(samples);
    return 'reason' in group || group.online.every((each) => lagOf(each, group) === 0);
  });

const action =
  (plan: (samples: readonly Sample[], task: Task) => Plan): Action =>
  async (session, task) => {
    const { run, ...step } = plan((await sampleGroup(session)).samples, task);
    if (run !== undefined) await execute(session, run.on, run.statement);
    return step;
  };

export const mysqlGroupReplication: DataProfile = {
  ...COMMON,
  name: 'mysql-group-replication',
  votes: true,
  verdicts: true,
  reports: ['identity', 'writes'],
  // This matches only Group Replication settings on the command line. If the settings are in a configuration file, the
  // `mysql` profile detects the group and redirects to this profile.
  matches: ({ command = [], args = [] }) =>
    /group[-_]replication[-_]group[-_]name/.test([...command, ...args].join(' ')),
  driver: {
    async observe(session) {
      const { samples, silent } = await sampleGroup(session);
      const pods = [...session.members.map(({ name }) => name), ...session.absent];
      const reports = groupReports(samples, pods, session.maxLag);
      const services = new Map(samples.map(({ peer, now }) => [peer.name, now.service]));
      return Object.fromEntries(
        session.members.map(({ name }) => [name, { ...reports[name], service: services.get(name), ...silent[name] }]),
      );
    },
    actions: { beforeStop: action(beforeStop), drain: action(drain), cancelDrain: action(cancelDrain) },
  },
};
