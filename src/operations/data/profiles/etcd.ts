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
        role: { same: ['.leader', '.header.member_id'], map: { true: 'leader', false: 'follower' } },
        term: { json: '.raftTerm' },
        received: { json: '.raftIndex' },
        applied: { json: '.raftAppliedIndex' },
        version: { json: '.version' },
        id: { json: '.header.member_id' },
      },
    },
    { http: { port: 2379, path: 'v3/cluster/member/list', post: {} }, facts: { voters: { count: '.members' } } },
  ],
  leave: { http: { port: 2379, path: 'v3/cluster/member/remove', post: { ID: '{id}' } } },
};
