import { inEachDatabase } from '../backup.ts';

/** Reads the size of each table's file, which needs no lock. */
export const unreplicated: readonly string[] = inEachDatabase(
  `select regexp_replace(format('%I.%s', current_database(), oid::regclass), '[[:cntrl:]]', '?', 'g') from pg_class
  where case when relpersistence = 'u' and relkind = 'r' then (pg_stat_file(pg_relation_filepath(oid), true)).size > 0 end`,
);
