import { psql } from './login.ts';

export const postgresqlSharedPositions: readonly string[] = psql(`select 'subscription ' || subname from pg_subscription
  union all select 'replication slot ' || slot_name from pg_replication_slots where slot_type = 'logical' and not temporary`);
