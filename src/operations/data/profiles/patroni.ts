import type { DataProfile } from '../profile.ts';

export const patroni: DataProfile = {
  name: 'patroni',
  images: ['patroni', ...[13, 14, 15, 16, 17, 18].map((version) => `spilo-${version}`)],
  unit: 'bytes',
  votes: false,
  observe: [
    {
      http: { port: 8008, path: 'patroni' },
      facts: {
        role: {
          json: '.role',
          map: {
            primary: 'leader',
            master: 'leader',
            standby_leader: 'leader',
            replica: 'follower',
            sync_standby: 'follower',
            quorum_standby: 'follower',
          },
        },
        term: { json: '.timeline' },
        received: { json: ['.xlog.location', '.xlog.received_location', '.xlog.replayed_location'] },
        applied: { json: ['.xlog.location', '.xlog.replayed_location'] },
        version: { json: '.server_version' },
      },
    },
  ],
  // Members are called as their pods are, as Patroni's own manifests for Kubernetes do.
  handOver: { http: { port: 8008, path: 'switchover', post: { leader: '{leader}', candidate: '{candidate}' } } },
};
