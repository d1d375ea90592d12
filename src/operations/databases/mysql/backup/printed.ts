// Reads the rows that the scripts for the binary log print.

export const rowsIn = (text: string, kind: string): readonly (readonly string[])[] =>
  text.split('\n').flatMap((line) => (line.startsWith(`${kind}\t`) ? [line.split('\t').slice(1)] : []));

export function valueIn(text: string, kind: string, column = 0): string {
  const value = rowsIn(text, kind)[0]?.[column];
  if (value === undefined) throw new Error(`the server reported no ${kind}`);
  return value;
}

export const countsIn = (text: string): string =>
  rowsIn(text, 'measured')
    .map((row) => `${row.join('\t')}\n`)
    .join('');
