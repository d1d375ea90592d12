import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import STORAGE from './storage.sh?raw' with { type: 'text' };

const CLIENT = `cli() { case $* in *persistence) echo "$INFO" ;; *commandstats) echo "$STATS" ;; *' save') printf 'save\\n\\n' ;; esac; }`;
const aof = (enabled, rewrite) =>
  `aof_enabled:${enabled} aof_rewrite_in_progress:0 aof_rewrite_scheduled:0 aof_last_rewrite_time_sec:${rewrite}`;
const SET = 'cmdstat_config|set:calls=1';

it.each([
  ['on since the start', aof(1, -1), SET, '', 'true'],
  ['rewritten, and never reconfigured', aof(1, 0), '', '', 'true'],
  ['on in the command line', aof(1, 0), SET, 'yes', 'true'],
  ['turned on at run time', aof(1, 0), SET, 'no', ''],
  ['turned off at run time', aof(0, -1), SET, 'yes', ''],
  ['off', aof(0, -1), '', 'no', 'false'],
])('judges an append-only file that is %s', (_, INFO, STATS, PERDURE_APPENDONLY, expected) => {
  const env = { PATH: process.env.PATH, INFO, STATS, PERDURE_APPENDONLY };
  expect(execFileSync('sh', ['-c', `${CLIENT}\n${STORAGE}`], { env, encoding: 'utf8' })).toContain(
    `persistent:${expected}\n`,
  );
});

it.each([
  ['no', true],
  ['yes', false],
])('without CONFIG, and with appendonly %s at its start, says whether a save is loaded', (PERDURE_APPENDONLY, isLoaded) => {
  const client = `cli() { case $* in *persistence) echo '${aof(0, -1)}' ;; esac; }`;
  const env = { PATH: process.env.PATH, PERDURE_APPENDONLY };
  const printed = execFileSync('sh', ['-c', `${client}\n${STORAGE}`], { env, encoding: 'utf8' });
  expect(printed).toContain('persistent:\n');
  expect(printed.includes('loads_snapshot:1')).toBe(isLoaded);
});

it('notices an append-only file that was deleted', () => {
  const client = `cli() { case $* in *persistence) echo '${aof(1, -1)}' ;; *' dir') printf 'dir\\n/\\n' ;; CONFIG*) printf '%s\\ngone\\n' "$3" ;; esac; }`;
  expect(execFileSync('sh', ['-c', `${client}\n${STORAGE}`], { encoding: 'utf8' })).toBe(
    'persistent:false\ndirectory=/\n',
  );
});
