// The file of SET PERSIST. A standby has the name of its source, so that file fits it.
import type { SettingsFiles } from '../../log-driver.ts';
import { ROWS, shell } from '../../shell/script.ts';
import type { Flavor } from '../client.ts';
import { inServer } from './scripts.ts';
import writeSettings from './write-settings.sh?raw' with { type: 'text' };

const READ_PERSISTED = `file=$(sql --raw -e 'SELECT @@datadir')/mysqld-auto.cnf
[ ! -e "$file" ] || cat "$file"
echo`;

export const settings = (flavor: Flavor): SettingsFiles => ({
  read: inServer(flavor, [READ_PERSISTED]),
  write: shell(['set -e; LOCATIONS=$1', ROWS, writeSettings], '{locations}'),
});
