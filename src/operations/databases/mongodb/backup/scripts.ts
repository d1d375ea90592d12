import { ROWS, shell } from '../../shell/script.ts';
import { LOGIN, task } from '../client.ts';
import type { ScriptName } from '../scripts.ts';
import temporaryServer from './temporary-server.sh?raw' with { type: 'text' };

/**
 * Builds a command that runs a mongosh script in the server's container. The script receives `args` in the environment
 * variables PERDURE_REQUEST and PERDURE_CHECKSUMS.
 */
export const inServer = (name: ScriptName, ...args: readonly string[]): readonly string[] =>
  shell([...LOGIN, 'export PERDURE_REQUEST="$1" PERDURE_CHECKSUMS="$2"', task(name)], ...args);

/** Builds a command that runs on the restored files. */
export const onFiles = (step: 'load' | 'replay' | 'password', scripts: readonly string[]): readonly string[] =>
  shell(
    [ROWS, ...LOGIN, `set -e; step=${step} LOCATIONS=$1 host=$2`, temporaryServer, ...scripts],
    '{locations}',
    '{host}',
  );
