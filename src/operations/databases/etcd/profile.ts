import type { DataProfile } from '../profile.ts';

export const etcd: DataProfile = {
  name: 'etcd',
  images: ['etcd'],
  unit: 'entries',
  votes: true,
  observe: [
    {
      http: { port: 2379, path: 'v3/maintenance/status', post: {} },
      facts: {
        // A learner has no vote yet.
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
        id: { json: '.header.member_id' },
      },
    },
    {
      http: { port: 2379, path: 'v3/cluster/member/list', post: {} },
      facts: { voters: { count: '.members', except: '.isLearner' } },
    },
    // The cluster version rises when the last member is upgraded. After that, older versions refuse to start.
    { http: { port: 2379, path: 'version' }, facts: { format: { json: '.etcdcluster', match: '^(\\d+\\.\\d+)' } } },
  ],
  handOver: { http: { port: 2379, path: 'v3/maintenance/transfer-leadership', post: { targetID: '{id}' } } },
  leave: { http: { port: 2379, path: 'v3/cluster/member/remove', post: { ID: '{id}' } } },
};
