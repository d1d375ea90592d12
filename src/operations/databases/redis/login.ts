import { budgeted } from '../shell/budget.ts';
import login from './login.sh?raw' with { type: 'text' };

/** Shell code that logs in to Redis, and defines the `cli` function and the `$server` variable. */
export const LOGIN: readonly string[] = budgeted(login);

const LATER_SERVER = String.raw`[\s\S]*\bexec \S*(?:redis|valkey)-server`;
const IN_BACKGROUND = String.raw`(?:(?<=--daemonize yes[^;&\n]*)|[^;&\n]*(?:--daemonize yes|[^&>;\n]&(?![&>])))`;
/** Matches an option, unless it is that of a server which is started in the background before the main one. */
const flag = (option: string): string => `--${option}(?!${IN_BACKGROUND}${LATER_SERVER})`;
const path = (option: string): string => `${flag(option)}[ "']+(/[\\w/.-]+)`;
const fileName = (option: string): string => `${flag(option)}[ "']+([\\w. -]+?)(?=["';\\n]| --| \\\\|$)`;

/**
 * Patterns that extract ports, file names and the password's source from the container's command line. Each value is
 * passed to the scripts in the named variable. A literal password is never extracted.
 */
export const DISCOVER: Readonly<Record<string, string>> = {
  PERDURE_PORT: `${flag('port')}[ "']+(\\d+)`,
  PERDURE_PASSWORD_VARIABLE: `${flag('requirepass')}[ "']+\\$[({]?(?!cat )([A-Za-z_]\\w*)`,
  PERDURE_PASSWORD_FILE: `${flag('requirepass')}[ "']+\\$\\((?:cat |< ?)["']?(/[\\w/.-]+)`,
  PERDURE_TLS_PORT: `${flag('tls-port')}[ "']+(\\d+)`,
  PERDURE_TLS_CA: path('tls-ca-cert-file'),
  PERDURE_TLS_CERT: path('tls-cert-file'),
  PERDURE_TLS_KEY: path('tls-key-file'),
  PERDURE_APPENDONLY: `${flag('appendonly')}[ "']+(yes|no)`,
  PERDURE_RDB: fileName('dbfilename'),
  PERDURE_AOF: fileName('appendfilename'),
  PERDURE_AOF_DIRECTORY: fileName('appenddirname'),
  PERDURE_NODES: `${flag('cluster-config-file')}[ "']+([\\w/.-]+)`,
  PERDURE_CONFIG: `(?:^|[ "'])(/[\\w/.-]+\\.conf)\\b`,
};
