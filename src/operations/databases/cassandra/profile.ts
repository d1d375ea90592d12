import { unless } from '../../base/member-facts.ts';
import type { Driver, Report } from '../driver.ts';
import type { DataProfile } from '../profile.ts';
import { afterRollout, cancelDrain, drain } from './actions.ts';
import { cassandraBackup } from './backup/index.ts';
import { survey } from './client.ts';
import { CASSANDRA_REASONS as WHY } from './reasons.ts';
import { scaleUp } from './scale-up.ts';
import { ownReport, reportOf, whyItOwnsTokens } from './verdicts.ts';

const observe: Driver['observe'] = async (session) => {
  const { members, silent, description } = await survey(session);
  const reports: Record<string, Report> = {};
  for (const [name, error] of silent) reports[name] = { silent: error };
  if (description instanceof Error) {
    const unknown = unless(WHY.CassandraQueryFailed({ error: description.message }));
    for (const member of members)
      reports[member.name] = { ...ownReport(member), healthy: unknown, mayStop: unknown, mayLeave: unknown };
    return reports;
  }
  const cluster = { ...description, members };
  for (const member of members) reports[member.name] = reportOf(member, cluster);
  const mayLeave = unless(whyItOwnsTokens(undefined, cluster));
  for (const name of [...silent.keys(), ...session.absent]) reports[name] = { ...reports[name], mayLeave };
  return reports;
};

export const cassandra: DataProfile = {
  name: 'cassandra',
  images: ['cassandra'],
  unit: 'bytes',
  votes: false,
  verdicts: true,
  observe: [],
  driver: { observe, actions: { drain, cancelDrain, afterRollout } },
  leavesForGood: true,
  scaleUp,
  clusterBackup: cassandraBackup,
  timeoutSeconds: 40,
  idleSeconds: 900,
};
