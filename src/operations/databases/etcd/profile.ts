import type { Report, Responses, Session } from '../driver.ts';
import type { DataProfile } from '../profile.ts';
import { alarmsOf, type GatewayStatus } from './alarms.ts';
import { discover, etcdBackup } from './backup.ts';
import { entriesIn, NEEDS_LOGIN } from './client.ts';
import { hasRootPassword, needsTls } from './connection.ts';
import { scaleUpBy } from './join.ts';
import { BY_ETCDCTL, OVER_HTTP } from './membership.ts';
import { secureDriver } from './secure.ts';
import { strayVoters } from './stray-voters.ts';

export const etcdSecure: DataProfile = {
  name: 'etcd-secure',
  images: ['etcd'],
  matches: (container) => needsTls(container) || hasRootPassword(container),
  unit: 'entries',
  votes: true,
  verdicts: true,
  reports: ['identity', 'writes'],
  discover,
  observe: [],
  driver: secureDriver,
  leavesForGood: true,
  scaleUp: scaleUpBy(BY_ETCDCTL),
  timeoutSeconds: 20,
  backup: etcdBackup,
};

/**
 * Detects whether etcd needs the `etcd-secure` profile. The pod spec does not show whether authentication is on,
 * because etcd stores that setting with its data. So this function tries to read a key without a login. It cannot use a
 * status query, which before etcd 3.6 succeeds even with authentication on.
 */
async function detect({ members, connection, http }: Session): Promise<string | undefined> {
  const { tls, username, secret, passwordFile, passwordVariable } = connection;
  if (
    (tls !== undefined && tls.enabled !== false) ||
    (username ?? secret ?? passwordFile ?? passwordVariable) !== undefined
  )
    return etcdSecure.name;
  const read = { key: btoa('perdure'), count_only: true, serializable: true };
  const answers = members.map((member) =>
    http(member, connection.port ?? 2379, 'v3/kv/range', read).then(
      () => undefined,
      (error: Error) => (NEEDS_LOGIN.test(error.message) ? etcdSecure.name : Promise.reject(error)),
    ),
  );
  return Promise.any(answers).catch(() => undefined);
}

function derive({ peer: { name }, answers: [first, list] }: Responses, _: unknown, pods: readonly string[]): Report {
  const status = first as GatewayStatus;
  const id = status.header?.member_id;
  const leads = id !== undefined && status.leader === id;
  const hasList = list != null && Object.hasOwn(list, 'members');
  return { ...alarmsOf(name, status), ...(leads && hasList && strayVoters(name, id, entriesIn(list), pods)) };
}

export const etcd: DataProfile = {
  name: 'etcd',
  images: ['etcd'],
  unit: 'entries',
  votes: true,
  detect,
  derive,
  reports: ['identity', 'writes'],
  requires: ['term', 'received', 'voters'],
  discover,
  observe: [
    {
      http: { port: 2379, path: 'v3/maintenance/status', post: {} },
      facts: {
        // A learner gets no role, because it has no vote yet.
        role: {
          same: ['.leader', '.header.member_id'],
          unless: '.isLearner',
          map: { true: 'leader', false: 'follower' },
        },
        learner: { json: '.isLearner' },
        term: { json: '.raftTerm' },
        received: { json: '.raftIndex' },
        applied: { json: '.raftAppliedIndex' },
        version: { json: '.version' },
        identity: { json: '.header.cluster_id' },
        id: { json: '.header.member_id' },
      },
    },
    {
      http: { port: 2379, path: 'v3/cluster/member/list', post: {} },
      facts: { voters: { count: '.members', except: '.isLearner' } },
    },
    // The cluster version serves as the data format. It rises when the last member is upgraded, and older etcd versions
    // then refuse to start.
    { http: { port: 2379, path: 'version' }, facts: { format: { json: '.etcdcluster', match: '^(\\d+\\.\\d+)' } } },
  ],
  handOver: { http: { port: 2379, path: 'v3/maintenance/transfer-leadership', post: { targetID: '{id}' } } },
  leave: { http: { port: 2379, path: 'v3/cluster/member/remove', post: { ID: '{id}' } } },
  leavesForGood: true,
  scaleUp: scaleUpBy(OVER_HTTP),
  backup: etcdBackup,
};
