import { SAFETY_FACTS } from '../../base/member-facts.ts';
import type { DataProfile } from '../profile.ts';
import { compact, shell } from '../shell/script.ts';
import { postgresqlBackup } from './backup.ts';
import BEFORE_STOP from './before-stop.sh?raw' with { type: 'text' };
import { LOGIN } from './login.ts';
import OBSERVE from './observe.sql?raw' with { type: 'text' };
import { derive } from './replication.ts';

export const QUERY: string = compact(OBSERVE);

export const postgresql: DataProfile = {
  name: 'postgresql',
  images: ['postgres', 'postgresql', 'postgis', 'timescaledb', 'pgvector'],
  unit: 'bytes',
  votes: false,
  observe: [
    {
      sql: QUERY,
      facts: {
        role: { json: '.role' },
        term: { json: '.term' },
        received: { json: '.received' },
        applied: { json: '.applied' },
        identity: { json: '.identity' },
        directory: { json: '.directory' },
        version: { json: '.version' },
        format: { json: '.format' },
      },
    },
  ],
  derive,
  reports: SAFETY_FACTS,
  requires: ['term', 'received'],
  shutdown: { ask: shell([...LOGIN, BEFORE_STOP]), signal: 'INT' },
  backup: postgresqlBackup,
};
