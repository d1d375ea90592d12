import { CREDENTIALS, shell } from '../shell/script.ts';
import login from './login.sh?raw' with { type: 'text' };

/** Defines `login`. */
export const LOGIN: readonly string[] = [CREDENTIALS, login];

/** Prints the result of a query, as the superuser. The query is an argument, not part of the script. */
export const psql = (query: string): readonly string[] =>
  shell([...LOGIN, 'login "$1"', `printf '%s\\n' "$answer"`], query);
