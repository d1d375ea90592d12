import { has, linkedData, moved, valuesIn } from '../../restart/decide.ts';
import type { Restart, SideEffects, StartCheck } from '../../restart/driver.ts';
import LINKS from '../../restart/links.sh?raw' with { type: 'text' };
import UNKNOWN from '../../restart/unknown.sh?raw' with { type: 'text' };
import { notChecked, unknownsIn } from '../../restart/unknown.ts';
import { shell } from '../../shell/script.ts';
import { LOGIN } from '../login.ts';
import { launchOf } from './launch.ts';
import REDIS from './redis.sh?raw' with { type: 'text' };
import REDIS_SETTINGS from './redis-settings.sh?raw' with { type: 'text' };

const REDIS_DEFAULTS = {
  dir: '.',
  dbfilename: 'dump.rdb',
  appenddirname: 'appendonlydir',
  appendfilename: 'appendonly.aof',
};

const knowsFiles = (printed: string, { keepsMounts, now, next }: Restart): boolean =>
  keepsMounts && launchOf(now).file === launchOf(next).file && !has(printed, 'unreadable');

/** The value of a Redis setting at the next start, or undefined if that is not certain. */
function nextValue(printed: string, restart: Restart, name: keyof typeof REDIS_DEFAULTS): string | undefined {
  const [now, next] = [launchOf(restart.now), launchOf(restart.next)];
  const given = next.valuesOf(name);
  // `lossByTemplate` judges a change to the arguments.
  if (given === undefined || given.join() !== now.valuesOf(name)?.join()) return undefined;
  const isEdited = has(printed, 'edited');
  // Arguments that the spec does not show may override the file.
  if (given.length === 0 && (!knowsFiles(printed, restart) || (next.shows === 'none' && !isEdited))) return undefined;
  const value = given.at(-1) ?? valuesIn(printed, `file-${name}`).at(-1);
  if (value !== undefined && (name !== 'dir' || value.startsWith('/'))) return value;
  // An image's entrypoint may set defaults and the working directory, so these need a sign that something has changed.
  const mayDiffer = next.shows === 'all' && (isEdited || has(printed, 'reconfigured'));
  return mayDiffer ? (value ?? REDIS_DEFAULTS[name]) : undefined;
}

/** A follower copies its data again under any file name, but another directory may not be on its volume. */
function movedFiles(printed: string, restart: Restart): readonly string[] {
  const { member, leads, switchesOver, keepsMounts } = restart;
  const appends = valuesIn(printed, 'running-appendonly')[0] === 'yes';
  const files = appends ? (['appenddirname', 'appendfilename'] as const) : (['dbfilename'] as const);
  return [...(keepsMounts ? (['dir'] as const) : []), ...(leads && !switchesOver ? files : [])].flatMap((name) => {
    const [from] = valuesIn(printed, `running-${name}`);
    const value = nextValue(printed, restart, name);
    const to = name === 'dir' ? value && valuesIn(printed, 'other-dir')[0] : value;
    return from && to && from !== to ? moved(member, name, from, to) : [];
  });
}

function demotion(printed: string, restart: Restart): readonly string[] {
  const { member, leads, switchesOver, hasPeers, next } = restart;
  const given = launchOf(next).valuesOf('replicaof');
  if (!leads || switchesOver || (hasPeers && has(printed, 'sentinel')) || given === undefined) return [];
  const source = [...(knowsFiles(printed, restart) ? valuesIn(printed, 'file-replicaof') : []), ...given].at(-1);
  if (source === undefined || /^no\s+one$/i.test(source) || source.split(/[.\s]/)[0] === member) return [];
  return [
    `${member} leads, but would restart as a replica of ${source}, whose data would replace its own. Remove replicaof from its ${given.length > 0 ? 'command line' : 'configuration file'}`,
  ];
}

/**
 * Whether redis-check-aof failed because of the file's content. Some versions of it do not know the RDB opcodes from
 * 240 up, such as that of functions.
 */
const isVerdict = (said: string): boolean =>
  /diff=[1-9]|format error|RDB ERROR/.test(said) && !/object type: 24\d/.test(said);

/** Whether two runs of redis-check-aof failed at the same place, which they do not on a tail that is being written. */
function isCorrupt(printed: string): boolean {
  const errors = valuesIn(printed, 'aof-error');
  const [first, second] = errors.map((line) => line.replace(/\b(size|diff)=-?\d+/g, ''));
  return first === second && isVerdict(errors[0] ?? '');
}

export const judgeRedis = (printed: string, restart: Restart): SideEffects => ({
  dangers: [
    ...demotion(printed, restart),
    ...movedFiles(printed, restart),
    ...linkedData(
      printed,
      restart,
      (path) => /\.(aof|rdb)$/.test(path) || path === valuesIn(printed, 'running-appenddirname')[0],
    ),
    ...(has(printed, 'no-manifest')
      ? [
          `the append-only files of ${restart.member} have no manifest, so it would start empty. Run BGREWRITEAOF before a restart`,
        ]
      : []),
    ...(isCorrupt(printed)
      ? [`the append-only file of ${restart.member} is corrupt. Run BGREWRITEAOF before a restart`]
      : []),
  ],
  notes: has(printed, 'too-large') ? ['an append-only file of more than 64 MiB is not scanned for disk errors'] : [],
  unknowns: [
    ...unknownsIn(printed),
    ...(has(printed, 'unreadable')
      ? [notChecked('configuration', 'a configuration file is unreadable, or included by a relative path')]
      : []),
    ...(valuesIn(printed, 'aof-error').every(isVerdict)
      ? []
      : [notChecked('corruption', 'redis-check-aof cannot read it')]),
  ],
});

export const nextStart: StartCheck = {
  command: ({ next }) =>
    shell([...LOGIN, UNKNOWN, REDIS_SETTINGS, REDIS, LINKS], ...(launchOf(next).valuesOf('dir') ?? [])),
  judge: judgeRedis,
};
