import { isRecord } from '../base/json.ts';
import { neutralised } from '../operations/base/quote.ts';

/** A saved file runs no script and loads nothing. */
const SAVED_FILE_POLICY = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'";

function printable(_: string, value: unknown): unknown {
  if (typeof value === 'string') return neutralised(value);
  // Sanitize object keys in the same way as string values, so that a value that names a key still matches that key.
  return isRecord(value) && Object.keys(value).some((key) => neutralised(key) !== key)
    ? Object.fromEntries(Object.entries(value).map(([key, each]) => [neutralised(key), each]))
    : value;
}

/** Serializes a value as JSON. A visible mark replaces each control character and each character that reorders text. */
export const printableJson = (value: unknown): string => JSON.stringify(value, printable);

/** A self-contained file. `title` and `main` are HTML elements. */
export const htmlFile = (title: string, css: string, main: string): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${SAVED_FILE_POLICY}">
${title}
<style>${css}</style>
</head>
<body>${main}</body>
</html>
`;
