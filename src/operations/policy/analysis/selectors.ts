// Finds the series that a PromQL query reads. An instant query's result carries only the time of its evaluation, so the
// age of the samples behind it must be asked for separately.

const STRING = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\x60[^\x60]*\x60`;
const MATCHERS = String.raw`\{(?:${STRING}|[^}"'\x60])*\}`;
const LABEL_LIST = String.raw`(?:by|without|on|ignoring|group_left|group_right)\s*\([^)]*\)`;
const NAME = String.raw`[a-zA-Z_:][\w:]*`;
/** Everything that could be mistaken for a metric name is matched before names are. */
const TOKEN = new RegExp(
  [
    STRING,
    '#.*',
    String.raw`\[[^\]]*\]`,
    String.raw`[\d.][\w.]*`,
    LABEL_LIST,
    String.raw`${NAME}(?=\s*\(|\s+(?:by|without)\s*\()`,
    String.raw`(?<selector>${NAME}(?:\s*${MATCHERS})?|${MATCHERS})`,
  ].join('|'),
  'gi',
);
const KEYWORD = /^(and|or|unless|atan2|bool|offset|group_left|group_right|inf|nan)\b(?!:)/i;

export function selectorsIn(query: string): readonly string[] {
  const found = [...query.matchAll(TOKEN)].flatMap(({ groups }) => groups?.selector ?? []);
  return [...new Set(found.map((each) => each.replace(KEYWORD, '').trim()).filter((each) => each !== ''))];
}

/** A query for the seconds since the newest sample behind `query`, for each value of the label `pod`. */
export function agesOf(query: string): string | undefined {
  const ages = selectorsIn(query).map((selector) => `min by (pod) (time() - timestamp(${selector}))`);
  return ages.length === 0 ? undefined : ages.join(' or ');
}
