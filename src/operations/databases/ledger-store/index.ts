import type { Database } from '../database.ts';
import { ledgerStore } from './profile.ts';

export const LEDGER_STORE: Database = {
  name: 'ledger-store',
  images: /^ledger-store$/,
  server: /^node$/,
  hasLeader: true,
  votes: false,
  storage: { data: { variables: ['LEDGER_DATA'] }, usualPaths: ['/var/lib/ledger-store'] },
  peerPorts: [8080],
  profile: ledgerStore,
  failover: { enabledBy: /"LEDGER_HAND_OVER","value":"true"/, afterMs: Number.POSITIVE_INFINITY },
};
