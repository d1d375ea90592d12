import type { RestartDriver } from '../../restart/driver.ts';
import { assign, shell } from '../../shell/script.ts';
import { type Flavor, loginTo } from '../client.ts';
import script from './keep-log.sh?raw' with { type: 'text' };

export const keepLogFor =
  (flavor: Flavor): NonNullable<RestartDriver['keepLog']> =>
  (lease) =>
    shell([...loginTo(flavor), assign('LEASE', lease), script]);
