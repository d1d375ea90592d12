import { RISKS } from '../../src/operations/custody/risks.ts';
import { code, page, table } from './markdown.ts';

export const risksPage = (): string =>
  page('Risks that you can accept', 'src/operations/custody/risks.ts', [
    'A refusal that you may override names a risk ID. `--accept ID` accepts that risk for one run, and no other risk. Repeat the flag to accept several. In a program, pass `accept: [ID]`.',
    table(
      ['ID', 'What may happen', 'Refused by'],
      Object.entries(RISKS).map(([id, { harm, commands }]) => [code(id), harm, commands]),
    ),
    'Rollouts and drains run no command, so a DataPolicy has [its own overrides](../data-policies.md#override-a-hold).',
  ]);
