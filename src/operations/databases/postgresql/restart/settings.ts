import { listed } from '../../../base/text.ts';
import type { SettingsCheck } from '../../restart/driver.ts';
import { psql } from '../login.ts';

const UNTRIED = 'applies untried changes';

export const settings: SettingsCheck = {
  command: psql(`select distinct coalesce(name, error) from pg_file_settings left join pg_settings using (name)
    where error is not null and coalesce(source, '') not in ('command line', 'override')
    union all select '!would not start again, because the file of ' || name || ' is missing' from pg_settings
      where name in ('ssl_cert_file', 'ssl_key_file', 'ssl_ca_file') and setting <> '' and current_setting('ssl')::bool
        and (pg_stat_file(setting, true)).size is null
    union all select '!would start in recovery, because its data directory has ' || f
      from unnest('{standby.signal,recovery.signal,backup_label}'::text[]) f
      where not pg_is_in_recovery() and (pg_stat_file(f, true)).size is not null
    union all select '!has not reloaded ' || f || ' since it was edited, so a restart ${UNTRIED}'
      from (select sourcefile from pg_file_settings union select current_setting('hba_file')) files (f)
      where (pg_stat_file(f, true)).modification > pg_conf_load_time()`),
  judge(printed, member) {
    const lines = printed.split('\n').filter(Boolean);
    const names = lines.filter((line) => !line.startsWith('!'));
    const dangers = lines.filter((line) => line.startsWith('!')).map((line) => `${member} ${line.slice(1)}`);
    if (names.length > 0) dangers.push(`a restart of ${member} ${UNTRIED} to ${listed(names)}; see pg_file_settings`);
    return { notes: [], dangers, untried: dangers.filter((each) => each.includes(UNTRIED)) };
  },
};
