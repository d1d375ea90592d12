import type { Database } from '../database.ts';

export const VAULT: Database = {
  name: 'Vault',
  images: /^vault$/,
  server: /^vault$/,
  hasLeader: true,
  votes: true,
  needsClaims: true,
  storage: {
    data: { variables: ['VAULT_RAFT_PATH'], file: /\bstorage "(?:raft|file)" \{[^}]*?\bpath *= *"([^"]+)"/g },
    usualPaths: [],
  },
  peerPorts: [8201],
  stopsQuickly: true,
  respondsDuringRecovery: true,
};
