import { OperationError } from '../../../base/context.ts';
import type { ConversionSource, Recipe } from '../../converter.ts';
import type { Versions } from '../../database.ts';
import { converter } from '../../postgresql/upgrade/converter.ts';
import { postgresqlVersions } from '../../postgresql/upgrade/index.ts';
import { manager } from './state.ts';

/** Patroni's own configuration names the data directory, so the data has to stay at its path. */
function inspect(source: ConversionSource): Promise<Recipe> {
  const { path } = source.files.data.find(({ name }) => name === 'data')!;
  if ((source.dataPath ?? path) !== path)
    throw new OperationError(`nothing was changed: Patroni expects its data in ${path}, so omit --pgdata`);
  return converter.inspect({ ...source, dataPath: path });
}

export const patroniVersions: Versions = {
  ...postgresqlVersions,
  upgrade: { ...postgresqlVersions.upgrade, converter: { ...converter, manager, inspect } },
};
