import { CREDENTIALS } from '../../shell/script.ts';
import login from './login.sh?raw' with { type: 'text' };

/** Defines `cli` and `$server`. */
export const LOGIN: readonly string[] = [CREDENTIALS, login];

/** Where the command line of the container says the password is. A password that is written out there is never passed on. */
export const DISCOVER: Readonly<Record<string, string>> = {
  PERDURE_PORT: `--port[ "']+(\\d+)`,
  PERDURE_PASSWORD_VARIABLE: `--requirepass[ "']+\\$[({]?(?!cat )([A-Za-z_]\\w*)`,
  PERDURE_PASSWORD_FILE: `--requirepass[ "']+\\$\\((?:cat |< ?)["']?(/[\\w/.-]+)`,
  PERDURE_CONFIG: `(?:^|[ "'])(/[\\w/.-]+\\.conf)\\b`,
};
