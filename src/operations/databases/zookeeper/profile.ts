import type { DataProfile } from '../profile.ts';

export const zookeeper: DataProfile = {
  name: 'zookeeper',
  images: ['zookeeper'],
  unit: 'transactions',
  votes: true,
  observe: [
    {
      // The AdminServer; transaction ids jump with each election, so they tell no lag.
      http: { port: 8080, path: 'commands/monitor' },
      facts: {
        role: { json: '.server_state', map: { leader: 'leader', follower: 'follower' } },
        version: { json: '.version', match: '^([\\d.]+)' },
        voters: { json: '.quorum_size' },
      },
    },
  ],
};
