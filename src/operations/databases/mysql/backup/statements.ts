// A row-based binary log has the values of changed rows, but only the text of schema changes. A session can also choose
// to log all its statements as text. A replay runs that text again, which may compute other values than on the source.
import { inflateSync } from 'node:zlib';
import { shortened } from '../../../base/text.ts';
import { HEADER_BYTES, type LogEvent } from './events.ts';

const QUERY = 2;
const LOAD_QUERY = 18;
const COMPRESSED_QUERY = 165;
/** The length of a query event's fixed fields: thread (4 bytes), duration (4), schema length (1), error (2), status length (2). */
const QUERY_FIELDS_BYTES = 13;
/** Only statements that carry rows are longer, and their first word decides. */
const MAX_STATEMENT_BYTES = 2 ** 20;

/** Statements that compute no values for the user's rows. */
const HARMLESS =
  /^(BEGIN|COMMIT|ROLLBACK|SAVEPOINT|RELEASE|XA|GRANT|REVOKE|SET|DROP|RENAME|TRUNCATE|FLUSH|ANALYZE|OPTIMIZE|REPAIR|CREATE|ALTER)\b/;
/** Functions that give the same result in a replay. The log records the current time of each statement. */
const REPEATABLE =
  /^(NOW|CURRENT_(TIMESTAMP|DATE|TIME)|LOCALTIME(STAMP)?|CUR(DATE|TIME)|UTC_(TIMESTAMP|DATE|TIME)|UNIX_TIMESTAMP|JSON_(ARRAY|OBJECT)|POINT|CONCAT|LOWER|UPPER|COALESCE|IFNULL|IF|CAST|UNHEX)$/;
/** Words that stand for a changing value without being followed by a parenthesis. */
const VOLATILE = /^(@|CURRENT_USER|CURRENT_ROLE|SYSDATE|NEXT|NEXTVAL|PREVIOUS|CURRVAL)$/;

const COMMENT = String.raw`/\*M?!\d*|\*/|/\*[^]*?\*/|(?:#|--\s).*`;
const STRING = String.raw`'[^'\\]*(?:\\[^][^'\\]*)*'?|"[^"\\]*(?:\\[^][^"\\]*)*"?`;
const TOKEN = new RegExp(`(${COMMENT})|(${STRING})|\`[^\`]*\`|[\\w$\\u0080-\\uffff]+|\\S`, 'g');

/** Splits SQL into words and signs. Comments are dropped, unless they are executable, and strings become `?`. */
const tokensOf = (sql: string): readonly string[] =>
  [...sql.matchAll(TOKEN)].flatMap(([token, comment, string]) => (comment ? [] : string ? '?' : token));

/** Splits the words at the commas outside parentheses. */
function clausesOf(words: readonly string[]): readonly (readonly string[])[] {
  const clauses: string[][] = [[]];
  let depth = 0;
  for (const word of words) {
    depth += Number(word === '(') - Number(word === ')');
    if (word === ',' && depth === 0) clauses.push([]);
    else clauses.at(-1)!.push(word);
  }
  return clauses;
}

/** The expression that starts at `start`: a group in parentheses, or a name with its arguments. */
function expressionAt(words: readonly string[], start: number): readonly string[] {
  let depth = 0;
  for (let end = start; end < words.length; end++) {
    depth += Number(words[end] === '(') - Number(words[end] === ')');
    const continues = /^[-+.]$/.test(words[end]!) || words[end + 1] === '(' || words[end + 1] === '.';
    if (depth <= 0 && (words[end] === ')' || !continues)) return words.slice(start, end + 1);
  }
  return words.slice(start);
}

const isRepeatable = (expression: readonly string[]): boolean =>
  expression.every(
    (word, at) => !VOLATILE.test(word) && (expression[at + 1] !== '(' || !/^[\w`]/.test(word) || REPEATABLE.test(word)),
  );

/** Whether a clause of ALTER TABLE adds a column, and may fill it with other values each time that it runs. */
const inventsValues = (clause: readonly string[]): boolean =>
  clause.includes('ADD') &&
  clause.some(
    (word, at) =>
      // Rows are numbered in the order of their storage, which a restore need not preserve.
      word === 'AUTO_INCREMENT' ||
      (word === 'SERIAL' && !['ADD', 'COLUMN', '(', ','].includes(clause[at - 1] ?? '')) ||
      (word === 'DEFAULT' && !isRepeatable(expressionAt(clause, at + 1))),
  );

/** Whether running this statement again on the same rows is known to give the same rows. */
export function isDeterministic(sql: string): boolean {
  const all = tokensOf(sql).map((token) => token.toUpperCase());
  const words = all[0] === 'SET' && all[1] === 'STATEMENT' ? all.slice(all.indexOf('FOR') + 1) : all;
  const text = words.join(' ');
  if (/^CREATE (OR REPLACE )?(TEMPORARY )?TABLE /.test(text)) return !/ (SELECT|VALUES (ROW )?\()/.test(text);
  // IGNORE drops whichever duplicate it meets last.
  if (/^ALTER (ONLINE )?IGNORE /.test(text)) return false;
  if (/^ALTER (ONLINE )?TABLE /.test(text)) return !clausesOf(words).some(inventsValues);
  // A server logs this DELETE for a MEMORY table after each restart.
  return text === '' || HARMLESS.test(text) || /^DELETE FROM \S+( \. \S+)?$/.test(text);
}

function statementOf({ type, bytes, hasChecksum }: LogEvent): string | undefined {
  if (type === LOAD_QUERY) return 'LOAD DATA';
  if (type !== QUERY && type !== COMPRESSED_QUERY) return undefined;
  const body = bytes.subarray(HEADER_BYTES, hasChecksum ? -4 : undefined);
  const text = body.subarray(QUERY_FIELDS_BYTES + body.readUInt16LE(11) + body.readUInt8(8) + 1);
  // The low bits of the first byte say how many bytes of length precede the compressed text.
  const plain = type === QUERY ? text : inflateSync(text.subarray(1 + (text.readUInt8(0) & 7)));
  return plain.toString('utf8', 0, MAX_STATEMENT_BYTES);
}

/** If replaying this event may give other data than the source has, returns the start of its statement, without values. */
export function doubtfulStatement(event: LogEvent): string | undefined {
  const sql = statementOf(event);
  if (sql === undefined || isDeterministic(sql)) return undefined;
  const masked = tokensOf(sql).map((token) => (/^\d/.test(token) ? '?' : token));
  return shortened(masked.join(' ').replace(/ ?([.(]) ?| ([,)])/g, '$1$2'), 100);
}
