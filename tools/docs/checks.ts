import { CHECK_CATALOG } from '../../src/operations/check/catalog.ts';
import { code, page, plain, table } from './markdown.ts';

export const checksPage = (): string =>
  page('Check IDs', 'src/operations/check/catalog.ts', [
    'Every finding of [`perdure check`](../check.md) has one of these IDs. To skip checks for a StatefulSet, list their IDs in its annotation `perdure.dev/ignore-checks`, separated by commas. The severity is a default: a single finding may be more or less severe.',
    table(
      ['ID', 'Severity', 'Finding'],
      [...CHECK_CATALOG]
        .sort((a, b) => (a.id < b.id ? -1 : 1))
        .map(({ id, severity, summary }) => [code(id), severity, plain(summary)]),
    ),
  ]);
