// Builds the commands that run this folder's JavaScript files in a pod. Ordinary mongosh scripts are slow, because
// mongosh rewrites their code and decodes every document. So these files run as plain Node.js inside mongosh, and call
// its bundled MongoDB driver directly.

import { assign, shell } from '../../../shell/script.ts';
import { LOGIN } from '../../client.ts';
import { withConnect } from '../../scripts.ts';
import catalog from './catalog.js?raw' with { type: 'text' };
import common from './common.js?raw' with { type: 'text' };
import differences from './differences.js?raw' with { type: 'text' };
import dump from './dump.js?raw' with { type: 'text' };
import load from './load.js?raw' with { type: 'text' };
import setUp from './set-up.js?raw' with { type: 'text' };

const START = withConnect(`new Function('require', 'env', 'EJSON', 'open', 'LOCAL', env.PERDURE_PROGRAM)(
  require, env, EJSON, open, LOCAL).then((result) => emit(JSON.stringify(result ?? null)))`);

/** Calls the function `name` with the JSON value of `{request}`, and prints its result as JSON. */
const call = (name: string, files: readonly string[], run = 'mongo_shell "$script"'): readonly string[] =>
  shell(
    [
      ...LOGIN,
      assign('PERDURE_PROGRAM', `${common}${files.join('')}return ${name}(JSON.parse(env.PERDURE_REQUEST));`),
      'export PERDURE_PROGRAM PERDURE_REQUEST="$1"',
      assign('script', START),
      run,
    ],
    '{request}',
    '{backup}',
  );

/**
 * The path prefix of the summary files. The dump's stdout carries the backup itself, so the dump writes its summary to
 * a file, which `TAKE_SUMMARY` reads afterwards. /dev/shm is writable even if the root file system is not.
 */
const SUMMARIES = '/dev/shm/perdure-mongodb-';

export const DUMP = call(
  'dump',
  [catalog, differences, dump],
  `find ${SUMMARIES}* -mmin +60 -exec rm -f {} + 2>/dev/null
  { summary=$(mongo_shell "$script"); } 3>&1 && printf '%s' "$summary" >"${SUMMARIES}$2"`,
);
export const TAKE_SUMMARY = shell([`cat "${SUMMARIES}$1" && rm "${SUMMARIES}$1"`], '{backup}');
export const COUNT = call('count', [catalog, dump]);
export const INITIATE = call('initiate', [setUp]);
export const ADD_SHARDS = call('addShards', [setUp]);
export const LOAD = call('load', [load], 'loaded=$(mongo_shell "$script" 3<&0) && [ "$loaded" = true ]');
