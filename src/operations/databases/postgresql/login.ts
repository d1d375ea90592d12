import { budgeted } from '../shell/budget.ts';
import { shell } from '../shell/script.ts';
import login from './login.sh?raw' with { type: 'text' };

/** Shell code that defines the `login` function, which connects to PostgreSQL and runs a query. */
export const LOGIN: readonly string[] = budgeted(login);

/**
 * Builds a command that runs a query as the superuser and prints the result. The query is passed as an argument, so the
 * shell does not interpret it.
 */
export const psql = (query: string): readonly string[] =>
  shell([...LOGIN, 'login "$1"', `printf '%s\\n' "$answer"`], query);
