// Finds the objects that pg_upgrade would reject or lose, while the server is still running.
import { listed } from '../../../base/text.ts';
import type { ConversionSource } from '../../converter.ts';
import type { Objection } from '../../upgrade-driver.ts';
import { inEachDatabase } from '../backup.ts';
import REJECTED_SQL from './rejected.sql?raw' with { type: 'text' };

const MAX_NAMES = 50;
/**
 * pg_upgrade takes a relation with an OID below 16384 for part of the system, and recreates it empty without an error.
 * Relations get such OIDs if they are created in single-user mode just after initdb.
 */
export const SKIPPED_SQL = `select format('%I.%I.%I', current_database(), nspname, relname)
  from pg_class c join pg_namespace n on n.oid = relnamespace
  where c.oid < 16384 and relkind in ('r', 'm', 'i') and nspname !~ '^pg_' and nspname <> 'information_schema' order by 1;`;

export async function objectsInTheWay({
  primary,
  to,
}: Pick<ConversionSource, 'primary' | 'to'>): Promise<readonly Objection[]> {
  const rowsOf = async (script: string): Promise<readonly string[]> => [
    ...new Set((await primary.text(inEachDatabase(script))).split('\n').filter(Boolean)),
  ];
  const objections: Objection[] = [];
  const skipped = await rowsOf(SKIPPED_SQL);
  if (skipped.length > 0)
    objections.push({
      why: `pg_upgrade would empty ${listed(skipped)}, because it skips relations that were created in single-user mode with an OID below 16384. Recreate them first, for example with pg_dump --clean --table`,
    });
  const rejected = await rowsOf(`\\set target ${Number(to)}\n${REJECTED_SQL}`);
  if (rejected.length > 0)
    objections.push({ why: `pg_upgrade would reject ${listed(rejected, MAX_NAMES)}. Change or remove them first` });
  return objections;
}
