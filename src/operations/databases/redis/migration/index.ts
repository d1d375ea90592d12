import type { Adoption, DescribedServer, MigrationDriver } from '../../migration-driver.ts';
import { assignAll, ENTRIES, ROWS, shell } from '../../shell/script.ts';
import type { Objection } from '../../upgrade-driver.ts';
import { compare } from '../../upgrade-paths.ts';
import { inServer } from '../backup.ts';
import CHECKSUM from '../checksum.lua?raw' with { type: 'text' };
import { LOGIN } from '../login.ts';
import settings from '../settings.sh?raw' with { type: 'text' };
import { leavesForValkey } from '../upgrade/index.ts';
import describe from './describe.sh?raw' with { type: 'text' };
import files from './files.sh?raw' with { type: 'text' };
import keys from './keys.sh?raw' with { type: 'text' };
import logIn from './log-in.sh?raw' with { type: 'text' };

const KEYS = `${assignAll({ CHECKSUM })}\n${keys}`;
const FINISH = `horizon=$(cat "$1/perdure-horizon"); rm "$1/perdure-horizon"; print_keys "$horizon"
cli INFO stats | grep -q '^evicted_keys:0' || { echo 'the new server has evicted keys. Raise its maxmemory' >&2; exit 1; }`;
const DETAILS = ['appends', 'rdb', 'aof', 'aofDirectory', 'modules'];

function onFiles({ description }: DescribedServer, copy: string, ...args: readonly string[]): readonly string[] {
  const { detail, setting, directory: target } = description;
  const details = Object.fromEntries(DETAILS.map((name) => [name, detail.get(name) ?? '']));
  const variables = assignAll({ ...details, databases: setting.get('databases') ?? '', copy, target });
  return shell(['set -e', ROWS, ENTRIES, KEYS, variables, files], ...args);
}

const is = ({ description }: DescribedServer, detail: string): boolean => description.detail.get(detail) === '1';
const persists = (server: DescribedServer): boolean =>
  is(server, 'appends') || Boolean(server.description.setting.get('save'));

async function adoption(from: DescribedServer, to: DescribedServer, copy: string): Promise<Adoption> {
  const isForeign = !is(from, 'isValkey') && is(to, 'isValkey') && compare(from.description.version, '7.4') >= 0;
  const objections: Objection[] = [];
  if (persists(from) && !persists(to))
    objections.push({ why: 'the new server has neither snapshots nor an append-only file', risk: 'volatile-data' });
  return {
    objections,
    notes:
      is(from, 'appends') && !is(to, 'appends')
        ? ['the new server has no append-only file, so a crash loses the writes since its last snapshot']
        : [],
    onOld: onFiles(from, copy, 'read_old'),
    onNew: onFiles(to, copy, 'adopt', isForeign ? 'foreign' : ''),
    finish: [inServer(KEYS + FINISH, to.description.directory)],
  };
}

export const redisMigration: MigrationDriver = {
  resultSettings: /^(maxmemory-policy|notify-keyspace-events)$/,
  describe: inServer(settings + describe),
  logIn: (user, address) => shell(['sign_in() {', ...LOGIN, '}', logIn], user, address),
  contents: inServer(`${KEYS}print_keys 0`),
  adoption,
  adaptsFiles: leavesForValkey,
  setsUpReplica: /replicaof|slaveof|replication_mode|(master|primary)_host/i,
};
