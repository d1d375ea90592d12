import type { Action, Session, Task } from '../driver.ts';
import type { DataProfile } from '../profile.ts';
import { beforeStop, cancelDrain, drain, type Observed, type Plan, unfreeze } from './actions.ts';
import { mongodbBackup } from './backup/index.ts';
import { shardedBackup } from './backup/sharded/index.ts';
import { askAll, run } from './client.ts';
import { cancelJoin, counts, join } from './join.ts';
import { answersAbout } from './replica-set.ts';
import { reportsOf } from './reports.ts';

const observed = async (session: Session, member: string): Promise<Observed> => ({
  answers: answersAbout(member, await askAll(session)),
  peers: session.members,
  maxLag: session.maxLag,
});

const action =
  (plan: (observed: Observed, task: Task) => Plan): Action =>
  async (session, task) => {
    const found = await observed(session, task.member);
    const { commands = [], ...step } = plan(found, task);
    if (commands.length > 0) await run(session, found.answers, commands);
    return step;
  };

const afterStart: Action = async (session, task) => {
  const wasNotRestarted = session.members.some(
    ({ pod }) => task.state !== undefined && pod.metadata.uid === task.state,
  );
  return wasNotRestarted ? action(unfreeze)(session, task) : { done: true };
};

export const mongodb: DataProfile = {
  name: 'mongodb',
  images: ['mongo', 'mongodb', 'mongodb-community-server', 'mongodb-enterprise-server', 'percona-server-mongodb'],
  unit: 'seconds',
  votes: true,
  verdicts: true,
  reports: ['identity', 'writes', 'soleCopies'],
  observe: [],
  timeoutSeconds: 20,
  idleSeconds: 240,
  driver: {
    observe: async (session) => reportsOf(await askAll(session), session.members, session.maxLag),
    actions: { beforeStop: action(beforeStop), afterStart, drain: action(drain), cancelDrain: action(cancelDrain) },
  },
  scaleUp: {
    counts: async (session, member) => counts(await observed(session, member), member),
    join: action(join),
    cancelJoin: action(cancelJoin),
  },
  backup: mongodbBackup,
  shardedBackup,
};
