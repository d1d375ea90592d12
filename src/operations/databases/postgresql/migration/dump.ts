import { listed } from '../../../base/text.ts';
import { type DumpDriver, downgradeObjections } from '../../migration-driver.ts';
import { assignAll, ROWS, shell } from '../../shell/script.ts';
import type { Objection } from '../../upgrade-driver.ts';
import { SCHEMAS_SQL } from '../backup.ts';
import { LOGIN } from '../login.ts';
import contentsSql from './contents.sql?raw' with { type: 'text' };
import script from './dump.sh?raw' with { type: 'text' };

export const CONTENTS_SQL: string = SCHEMAS_SQL + contentsSql;

const command = (...args: readonly string[]): readonly string[] =>
  shell(['set -e', ROWS, ...LOGIN, assignAll({ CONTENTS_SQL }), script], ...args);

/** Only a note, because a load leaves out the dead space in tables and indexes. Both sizes are in bytes. */
function roomNotes(size: number, free: number): readonly string[] {
  if (Number.isNaN(size + free)) return ['it is not known whether the data fits on the volume of the target'];
  if (2 * size <= free) return [];
  const [data, room] = [size, free].map((bytes) => Math.round(bytes / 2 ** 20));
  return [
    `the volume of the target ${size > free ? 'is probably' : 'may be'} too small: it has ${room} MiB free for ${data} MiB of databases, their dump and the WAL of the load`,
  ];
}

const inspect: DumpDriver['inspect'] = async (from, to) => {
  const printed = (await from.member.text(command('inspect_source'))) + (await to.member.text(command('plan_target')));
  const all = (kind: string): readonly string[] =>
    printed.split('\n').flatMap((line) => (line.startsWith(`${kind}\t`) ? line.slice(kind.length + 1) : []));
  const lost: Objection = {
    why: `${listed(all('progress'))} would have to be set up again`,
    risk: 'replication-progress',
  };
  const md5 = [...from.description.holds.keys()].flatMap((name) => /MD5 password of (.*)/.exec(name)?.[1] ?? []);
  const acceptsMd5 = / (md5|password)(;|$)/.test(to.description.setting.get('pg_hba.conf') ?? '');
  const lockedOut: Objection = {
    why: `the target's pg_hba.conf accepts no MD5 password, as ${listed(md5)} has. Set it again with password_encryption = scram-sha-256`,
    risk: 'locked-accounts',
  };
  return {
    objections: [
      ...(md5.length > 0 && !acceptsMd5 ? [lockedOut] : []),
      ...downgradeObjections(from, to, 1),
      ...all('objection').map((why) => ({ why })),
      ...(all('progress').length > 0 ? [lost] : []),
    ],
    notes: [
      ...roomNotes(Number(all('size')[0]), Number(all('free')[0])),
      ...all('note'),
      'a load refreshes materialized views, and leaves out invalid indexes',
    ],
  };
};

export const postgresqlDump: DumpDriver = {
  inspect,
  dump: (directory) => command('dump', directory),
  dumped: (directory) => command('dumped', directory),
  load: command('load'),
  loaded: command('loaded'),
  open: command('open_all'),
  discard: (identity) => command('discard', identity),
  close: command('close_all'),
};
