// Finds database settings that a restart would change. A restarted server reads its configuration again, which may
// differ from the settings that the server is running with now.
import { listed } from '../../base/text.ts';
import { psql } from '../../databases/postgresql/login.ts';
import { LOGIN as REDIS_LOGIN } from '../../databases/redis/login.ts';
import { shell } from '../../databases/shell/script.ts';

export interface SideEffects {
  /** Differences that can lose data or keep a member from starting. */
  readonly dangers: readonly string[];
  readonly notes: readonly string[];
}

interface SettingsCheck {
  readonly command: readonly string[];
  judge(printed: string, member: string): SideEffects;
}

const postgresql: SettingsCheck = {
  command: psql(`select distinct coalesce(name, error) from pg_file_settings left join pg_settings using (name)
    where error is not null and coalesce(source, '') not in ('command line', 'override')`),
  judge(printed, member) {
    const names = printed.split('\n').filter(Boolean);
    return {
      notes: [],
      dangers:
        names.length === 0
          ? []
          : [`a restart of ${member} applies untried changes to ${listed(names)}; see pg_file_settings`],
    };
  },
};

const redis: SettingsCheck = {
  command: shell([...REDIS_LOGIN, 'cli INFO commandstats']),
  judge: (printed, member) => ({
    dangers: [],
    notes: /^cmdstat_(config\|set|acl\|setuser|acl):/m.test(printed)
      ? [
          `${member} was changed by CONFIG SET or ACL SETUSER. A restart drops the settings, users and passwords that its configuration lacks`,
        ]
      : [],
  }),
};

/** Keyed by profile name. */
export const SETTINGS_CHECKS: Readonly<Record<string, SettingsCheck>> = {
  postgresql,
  patroni: postgresql,
  redis,
  'redis-cluster': redis,
};
