import { hasHalved } from '../../base/fact.ts';
import { counted, listed } from '../../base/text.ts';
import type { Contents, Counted, Reading } from '../format.ts';

/** The result of one check of a restore. `skipped`: it did not run. `unknown`: it ran, and proved nothing. */
export interface Outcome {
  readonly result: 'passed' | 'failed' | 'skipped' | 'unknown';
  readonly detail: string;
  /**
   * How thorough the comparison with the source was, if it passed. `values`: all values were compared. `counted`: at
   * least some of the data was compared only by count or size.
   */
  readonly compared?: 'values' | 'counted';
  /**
   * True if this check could not examine some of the data. The backup then does not count as verified, even if other
   * checks pass.
   */
  readonly incomplete?: true;
}

/** The maximum number of databases, tables or keyspaces that a backup lists. The limit keeps `backup.yaml` small. */
const MAX_OBJECTS = 5000;

const numberOf = (text: string | undefined): number | null => (/^\d+$/.test(text ?? '') ? Number(text) : null);

/**
 * Parses rows of `NAME [COUNT [AT-LEAST [exact|unread [CHECKSUM]]]]`, as a profile's `count` command prints them. Each
 * row describes a database, table or keyspace. If two rows have the same name, the later row wins.
 */
export function countedIn(rows: readonly (readonly string[])[]): readonly Counted[] {
  const entries = rows.map(([name = '', count, atLeast = count ?? '0', exact, checksum]): [string, Counted] => [
    name,
    {
      name,
      count: numberOf(count),
      atLeast: numberOf(atLeast),
      ...(exact === 'exact' && { exact: true as const }),
      ...(exact === 'unread' && { unread: true as const }),
      ...(checksum && { checksum }),
    },
  ]);
  return [...new Map(entries).values()];
}

export function contentsOf(all: readonly Counted[]): Contents {
  const largest = new Set(all.toSorted((a, b) => (b.count ?? 0) - (a.count ?? 0)).slice(0, MAX_OBJECTS));
  const total = all.reduce((sum, { count }) => sum + (count ?? 0), 0);
  const unreadCount = all.filter(({ unread }) => unread).length;
  return {
    objectCount: all.length,
    total,
    ...(unreadCount > 0 && { unreadCount }),
    objects: all.filter((each) => largest.has(each)),
  };
}

/**
 * Checks that a restored database has every expected object, such as a table, with at least the expected number of rows
 * or keys. If the source was idle during the backup and no client has used the restored database, the counts must match
 * exactly.
 */
export function compareCounts(expected: readonly Counted[], restored: readonly Counted[], hasClients = true): Outcome {
  const found = new Map(restored.map((each) => [each.name, each.count]));
  const required = expected.filter(({ atLeast }) => atLeast !== null);
  const problems = required.flatMap(({ name, atLeast, exact }) => {
    const count = found.get(name);
    if (count === undefined) return `${name} is missing`;
    if (count === null) return atLeast === 0 ? [] : `${name} cannot be counted`;
    if (exact && !hasClients && count > atLeast!) return `${name} has ${count}, expected exactly ${atLeast}`;
    return count < atLeast! ? `${name} has ${count}, expected at least ${atLeast}` : [];
  });
  if (problems.length > 0) return { result: 'failed', detail: listed(problems, 5) };
  if (required.length === 0 && expected.length > 0)
    return {
      result: 'unknown',
      detail: 'the source changed too much during the copy to say what the backup must hold',
    };
  const differing = required.filter(({ name, count }) => count !== null && count !== found.get(name)).length;
  const total = required.reduce((sum, { name }) => sum + (found.get(name) ?? 0), 0);
  const rest = differing === 0 ? '' : `; ${differing} not as counted after the copy, but none below its minimum`;
  const isCounted = required.length === 0 || required.some(({ name }) => found.get(name) !== null);
  const rows = isCounted ? ` with ${total} rows or keys` : '';
  const skipped = expected.length - required.length;
  const unproven =
    skipped === 0 ? '' : `; ${skipped} more not compared, because they could change while the source was read`;
  return {
    result: 'passed',
    detail: `${counted(required.length, 'object')}${rows}${rest}${unproven}`,
  };
}

/**
 * Compares the checksums of the source and the restored database, once their counts have matched. A difference fails
 * the check. With `hasClients`, the restore is only not verified, because clients may have changed the restored data.
 */
function compareValues(recorded: Contents, restored: readonly Counted[], counts: string, hasClients: boolean): Outcome {
  const { objects = [], objectCount = objects.length } = recorded;
  const found = new Map(restored.map((each) => [each.name, each]));
  // The source's checksum covers `atLeast` rows. A restored object may have more rows, which were written during the
  // backup. Skip such an object, because its checksum would differ even though nothing is wrong.
  const comparable = objects.filter(({ name, checksum, atLeast }) => {
    const copy = found.get(name);
    return checksum !== undefined && copy?.checksum !== undefined && copy.count === atLeast;
  });
  const differing = comparable.filter(({ name, checksum }) => found.get(name)?.checksum !== checksum);
  if (differing.length > 0) {
    const names = differing.map(({ name }) => name);
    const detail = `values differ from the source's in ${listed(names, 5)}`;
    return hasClients
      ? { result: 'unknown', incomplete: true, detail: `${detail}. Unless clients changed them, a start script did` }
      : { result: 'failed', detail };
  }
  if (comparable.length === 0) return { result: 'passed', compared: 'counted', detail: `counted ${counts}` };
  // Do not expect a checksum for objects that have no rows of their own, such as a database.
  const rowless = objects.filter(({ name, count }) => count === null && found.get(name)?.count === null);
  const withValues = Math.max(objectCount - rowless.length, restored.filter(({ checksum }) => checksum).length);
  const rest = withValues - comparable.length;
  const detail = `${counts}; the values of ${comparable.length} match`;
  return rest === 0
    ? { result: 'passed', compared: 'values', detail }
    : { result: 'passed', compared: 'counted', detail: `${detail}, ${rest} only counted` };
}

/**
 * Compares a restored database with two sets of counts. `recorded` was taken from the source during the backup.
 * `promised` was read from the backup's files before the restored database started.
 */
export function compareContents(
  recorded: Contents,
  promised: readonly Counted[],
  restored: readonly Counted[],
  hasClients: boolean,
): Outcome {
  const ofFile = compareCounts(promised, restored);
  if (ofFile.result === 'failed') return ofFile;
  const ofSource = compareCounts(recorded.objects ?? [], restored, hasClients);
  if (ofSource.result === 'failed') return ofSource;
  const unread = restored.filter((each) => each.unread).map(({ name }) => name);
  if (unread.length > 0)
    return { result: 'unknown', incomplete: true, detail: `${listed(unread, 5)} could not be read` };
  if (recorded.altered !== undefined)
    return { result: 'unknown', detail: `${ofSource.detail}; the backup does not preserve ${recorded.altered}` };
  if (promised.length > 0 && (recorded.objects === undefined || ofSource.result === 'unknown'))
    return {
      result: 'passed',
      compared: 'counted',
      detail: 'the database holds what the file does; not compared with the source',
    };
  return ofSource.result === 'passed' ? compareValues(recorded, restored, ofSource.detail, hasClients) : ofSource;
}

/**
 * Turns a failed comparison into `unknown`. Use it only if the backup is known to be complete, or the data has served for
 * a while, so that any missing rows were probably deleted by clients. The comparison still fails if less than half of the
 * `expected` amount was `found`, because the database may not have loaded the data at all.
 */
export function allowingDeletions(outcome: Outcome, found: number, expected: number): Outcome {
  if (outcome.result !== 'failed' || found === 0 || hasHalved(found, expected)) return outcome;
  const detail = `${outcome.detail}. Clients may have deleted the data since the restore`;
  return { result: 'unknown', incomplete: true, detail };
}

/**
 * Compares the output of the profile's `read` command, for profiles that cannot count. The source was read twice,
 * before and after the copy. The restored database's output is checked against both readings.
 */
export function compareReadings(source: readonly Reading[], restored: Reading): Outcome {
  if (source.some(({ sha256 }) => sha256 === restored.sha256))
    return {
      result: 'passed',
      compared: 'values',
      detail: `read prints the same ${restored.bytes} bytes as on the source`,
    };
  const least = (field: 'bytes' | 'lines'): number => Math.min(...source.map((each) => each[field]));
  const isSmaller = restored.lines < least('lines') || restored.bytes < least('bytes');
  const wasIdle = new Set(source.map(({ sha256 }) => sha256)).size === 1;
  const sizes = `${restored.lines} lines and ${restored.bytes} bytes; the source had ${least('lines')} and ${least('bytes')}`;
  if (isSmaller && (wasIdle || hasHalved(restored.bytes, least('bytes'))))
    return { result: 'failed', detail: `read prints only ${sizes}` };
  if (wasIdle || isSmaller)
    return { result: 'unknown', detail: `read prints different data than on the source: ${sizes}` };
  return {
    result: 'passed',
    compared: 'counted',
    detail: `only sizes compared, since the source was being written to: ${sizes}`,
  };
}
