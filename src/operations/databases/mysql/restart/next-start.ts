import { listed } from '../../../base/text.ts';
import { deletedFiles, linkedData, moved, valuesIn } from '../../restart/decide.ts';
import DELETED_FILES from '../../restart/deleted-files.sh?raw' with { type: 'text' };
import type { Restart, SideEffects, StartCheck } from '../../restart/driver.ts';
import LINKS from '../../restart/links.sh?raw' with { type: 'text' };
import UNKNOWN from '../../restart/unknown.sh?raw' with { type: 'text' };
import { unknownsIn } from '../../restart/unknown.ts';
import { shell } from '../../shell/script.ts';
import { type Flavor, loginTo } from '../client.ts';
import MEMORY_TABLES from '../memory-tables.sh?raw' with { type: 'text' };
import MYSQL from './mysql.sh?raw' with { type: 'text' };

const isMysqlData = (path: string): boolean =>
  /\.(ibd|ibu|M[AY][DI])$|^(ibdata|undo_?)\d+$/.test(path) && !/(^|\/)#/.test(path);

export function judgeMysql(printed: string, restart: Restart): SideEffects {
  const { member, keepsMounts, allowsDataLoss } = restart;
  const [from = ''] = valuesIn(printed, 'running-dir');
  const tables = valuesIn(printed, 'memory');
  const emptied = tables.length > 0 ? [`a restart of ${member} empties its MEMORY tables: ${listed(tables)}`] : [];
  return {
    dangers: [
      ...(keepsMounts ? valuesIn(printed, 'other-dir').map((to) => moved(member, 'datadir', from, to)) : []),
      ...deletedFiles(printed, restart, isMysqlData),
      ...linkedData(
        printed,
        restart,
        (path, isDirectory) => isMysqlData(path) || (isDirectory && !/^(#|\.|(tmp|logs?)$)/.test(path)),
      ),
      ...(allowsDataLoss ? [] : emptied),
    ],
    notes: allowsDataLoss ? emptied : [],
    unknowns: unknownsIn(printed),
  };
}

export const nextStartFor = (flavor: Flavor): StartCheck => ({
  command: () => shell([...loginTo(flavor), UNKNOWN, MEMORY_TABLES, MYSQL, LINKS, DELETED_FILES]),
  judge: judgeMysql,
});
