import { HARM_KINDS, WARNING_KINDS } from '../../src/operations/base/warning.ts';
import { code, page, table } from './markdown.ts';

const kinds = (all: Readonly<Record<string, string>>): string =>
  table(
    ['Kind', 'Meaning'],
    Object.entries(all).map(([kind, meaning]) => [code(kind), meaning]),
  );

export const warningsPage = (): string =>
  page('Warnings and exit status 2', 'src/operations/base/warning.ts', [
    'A command that exits with 0 knows of no lost data, exposed data, locked-out client or wrong result, apart from the [risks that you have accepted](risks.md). If it foresees such a harm, it prevents it, or refuses before it changes anything.',
    '## Harms',
    'Some harms show only after a command has changed something. The command then finishes, keeps its result, and exits with 2. In a schedule, the run makes its condition false.',
    kinds(HARM_KINDS),
    '## Warnings',
    'A warning asks something of you, and does not change the exit status. A run on a healthy database prints none. A note only says what the command does.',
    kinds(WARNING_KINDS),
    'In a program, `onProgress` gets both harms and warnings as `{ kind: "warning", category, message }`, where `category` is the kind. `isHarm(category)` tells them apart.',
  ]);
