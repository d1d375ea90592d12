import { PERDURE_KEYS, type PerdureKey } from '../../src/api/perdure-keys.ts';
import { code, page, table } from './markdown.ts';

const isSimulated = ({ key }: PerdureKey): boolean => key.startsWith('simulate.');

const tableOf = (keys: readonly PerdureKey[]): string =>
  table(
    ['Key', 'On', 'Value', 'Meaning'],
    keys.map(({ key, type, on, value, effect, see }) => [
      `${see === undefined ? code(key) : `[${code(key)}](../${see})`}${type === 'annotation' ? '' : ` (${type})`}`,
      on,
      value,
      effect,
    ]),
  );

export const annotationsPage = (): string =>
  page('Annotations and labels', 'src/api/perdure-keys.ts', [
    'Each key is an annotation unless it is marked otherwise.',
    '## Set by you',
    tableOf(PERDURE_KEYS.filter((key) => key.setBy === 'user' && !isSimulated(key))),
    '## Set by Perdure',
    tableOf(PERDURE_KEYS.filter((key) => key.setBy === 'Perdure')),
    '## Simulated pods and nodes',
    'These control [simulated pods](../simulated-pods.md). Append `.CONTAINER` to a pod key to apply it to one container. Durations are written as `90s`, `5m` or a number of seconds.',
    tableOf(PERDURE_KEYS.filter(isSimulated)),
  ]);
