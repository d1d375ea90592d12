import { listed } from '../../../base/text.ts';
import type { SettingsCheck } from '../../restart/driver.ts';
import { psql } from '../login.ts';

const UNTRIED = 'applies untried changes';
/** The data directory has a private key with which the server has never started. */
const NEW_KEY = '?key';

/** The kubelet then makes every file writable for the group whenever it mounts the volume. */
const resetsModes = (manifests: string): boolean =>
  manifests.includes('"fsGroup":') && !manifests.includes('"OnRootMismatch"');

export const settings: SettingsCheck = {
  command: psql(`select distinct coalesce(name, error) from pg_file_settings left join pg_settings using (name)
    where error is not null and coalesce(source, '') not in ('command line', 'override')
    union all select '!would not start again, because the file of ' || name || ' is missing' from pg_settings
      where name in ('ssl_cert_file', 'ssl_key_file', 'ssl_ca_file') and setting <> '' and current_setting('ssl')::bool
        and (pg_stat_file(setting, true)).size is null
    union all select '${NEW_KEY}' from current_setting('ssl_key_file') f
      where f not like '/%' and current_setting('ssl')::bool and (pg_stat_file(f, true)).modification > pg_postmaster_start_time()
    union all select '!would start in recovery, because its data directory has ' || f
      from unnest('{standby.signal,recovery.signal,backup_label}'::text[]) f
      where not pg_is_in_recovery() and (pg_stat_file(f, true)).size is not null
    union all select '!has not reloaded ' || f || ' since it was edited, so a restart ${UNTRIED}'
      from (select sourcefile from pg_file_settings union select current_setting('hba_file')) files (f)
      where (pg_stat_file(f, true)).modification > pg_conf_load_time()`),
  async judge(printed, member, declared) {
    const lines = printed.split('\n').filter((line) => line !== '' && line !== NEW_KEY);
    const names = lines.filter((line) => !line.startsWith('!'));
    const dangers = lines.filter((line) => line.startsWith('!')).map((line) => `${member} ${line.slice(1)}`);
    if (names.length > 0) dangers.push(`a restart of ${member} ${UNTRIED} to ${listed(names)}; see pg_file_settings`);
    if (printed.split('\n').includes(NEW_KEY) && resetsModes(await declared()))
      dangers.push(
        `a restart of ${member} ${UNTRIED}: fsGroup opens its new private key to the group, and PostgreSQL rejects such a key. Set fsGroupChangePolicy to OnRootMismatch`,
      );
    return { notes: [], dangers, untried: dangers.filter((each) => each.includes(UNTRIED)) };
  },
};
