import { isRecord } from '../base/json.ts';
import { neutralised } from '../operations/base/quote.ts';

/** The Content-Security-Policy of a saved HTML report. It forbids scripts and the loading of any resource. */
const SAVED_FILE_POLICY = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'";

function printable(_: string, value: unknown): unknown {
  if (typeof value === 'string') return neutralised(value);
  // Sanitize object keys in the same way as string values. A string elsewhere in the data may refer to a key, and the
  // two must still match afterwards.
  return isRecord(value) && Object.keys(value).some((key) => neutralised(key) !== key)
    ? Object.fromEntries(Object.entries(value).map(([key, each]) => [neutralised(key), each]))
    : value;
}

/** Serializes a value as JSON. A visible mark replaces each control character and each character that reorders text. */
export const printableJson = (value: unknown): string => JSON.stringify(value, printable);

/** Builds a self-contained HTML document. `title` and `main` must be complete HTML elements, and are not escaped. */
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
