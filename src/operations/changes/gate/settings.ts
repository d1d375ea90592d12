// A server starts with its configuration, which need not be the settings that it runs with now.
import { commandLine } from '../../base/facts/settings.ts';
import type { Container } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { psql } from '../../databases/postgresql/login.ts';
import { LOGIN as REDIS_LOGIN } from '../../databases/redis/login.ts';
import { shell } from '../../databases/shell/script.ts';

export interface SideEffects {
  /** These can lose data, or keep a member down. */
  readonly dangers: readonly string[];
  readonly notes: readonly string[];
}

interface SettingsCheck {
  readonly command: readonly string[];
  /** `next`: the container that will start. */
  judge(printed: string, member: string, next: Container): SideEffects;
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

const REDIS = `cli INFO memory && cli INFO commandstats || exit
file=$(printf '%s\\n' "$server" | tr -d '\\r' | sed -n 's/^config_file://p')
[ ! -r "$file" ] || sed -n 's/^ *maxmemory/--maxmemory/p' "$file"`;

const redis: SettingsCheck = {
  command: shell([...REDIS_LOGIN, REDIS]),
  judge(printed, member, next) {
    const figure = (name: string): number => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(printed)?.[1]);
    const [, text, digits, unit = '', binary] =
      [...`${printed}\n${commandLine(next)}`.matchAll(/--maxmemory[ "']+((\d+)([kmg])?(b)?)/gi)].at(-1) ?? [];
    const limit = Number(digits) * (binary ? 1024 : 1000) ** ['', 'k', 'm', 'g'].indexOf(unit.toLowerCase());
    const isTooLow = limit > 0 && limit !== figure('maxmemory') && limit < figure('used_memory');
    return {
      dangers: isTooLow
        ? [`${member} would start with maxmemory ${text}, less than it uses, and evict keys or refuse writes`]
        : [],
      notes: /^cmdstat_(config\|set|acl\|setuser|acl):/m.test(printed)
        ? [
            `${member} was changed by CONFIG SET or ACL SETUSER. A restart drops the settings, users and passwords that its configuration lacks`,
          ]
        : [],
    };
  },
};

/** By profile. */
export const SETTINGS_CHECKS: Readonly<Record<string, SettingsCheck>> = {
  postgresql,
  patroni: postgresql,
  redis,
  'redis-cluster': redis,
};
