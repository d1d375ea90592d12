import type { DataProfile } from '../profile.ts';

export const zookeeper: DataProfile = {
  name: 'zookeeper',
  images: ['zookeeper'],
  unit: 'transactions',
  votes: true,
  observe: [
    {
      // The AdminServer; zxids jump at each election, so they cannot measure lag.
      http: { port: 8080, path: 'commands/monitor' },
      facts: {
        role: {
          json: '.server_state',
          map: { leader: 'leader', standalone: 'leader', follower: 'follower', observer: 'follower' },
        },
        learner: { json: '.server_state', map: { observer: 'true' } },
        version: { json: '.version', match: '^([\\d.]+)' },
        voters: { json: '.quorum_size' },
      },
    },
  ],
};
