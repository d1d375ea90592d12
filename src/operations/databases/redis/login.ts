import { CREDENTIALS } from '../shell/script.ts';
import login from './login.sh?raw' with { type: 'text' };

/** Shell code that logs in to Redis, and defines the `cli` function and the `$server` variable. */
export const LOGIN: readonly string[] = [CREDENTIALS, login];

const path = (option: string): string => `--${option}[ "']+(/[\\w/.-]+)`;
const fileName = (option: string): string => `--${option}[ "']+([\\w. -]+?)(?=["';\\n]| --| \\\\|$)`;

/**
 * Patterns that extract ports, file names and the password's source from the container's command line. Each value is
 * passed to the scripts in the named variable. A literal password is never extracted.
 */
export const DISCOVER: Readonly<Record<string, string>> = {
  PERDURE_PORT: `--port[ "']+(\\d+)`,
  PERDURE_PASSWORD_VARIABLE: `--requirepass[ "']+\\$[({]?(?!cat )([A-Za-z_]\\w*)`,
  PERDURE_PASSWORD_FILE: `--requirepass[ "']+\\$\\((?:cat |< ?)["']?(/[\\w/.-]+)`,
  PERDURE_TLS_PORT: `--tls-port[ "']+(\\d+)`,
  PERDURE_TLS_CA: path('tls-ca-cert-file'),
  PERDURE_TLS_CERT: path('tls-cert-file'),
  PERDURE_TLS_KEY: path('tls-key-file'),
  PERDURE_APPENDONLY: `--appendonly[ "']+(yes|no)`,
  PERDURE_RDB: fileName('dbfilename'),
  PERDURE_AOF: fileName('appendfilename'),
  PERDURE_AOF_DIRECTORY: fileName('appenddirname'),
  PERDURE_NODES: `--cluster-config-file[ "']+([\\w/.-]+)`,
  PERDURE_CONFIG: `(?:^|[ "'])(/[\\w/.-]+\\.conf)\\b`,
};
