// The budget of everything that Perdure runs in PostgreSQL, MySQL, MariaDB, Redis and MongoDB.
import budget from './budget.sh?raw' with { type: 'text' };
import memory from './memory.sh?raw' with { type: 'text' };
import { CREDENTIALS } from './script.ts';

/** Shell code that defines `free_memory`. */
export const FREE_MEMORY: string = memory;

/**
 * Returns the shell code with which a script reaches its server: the limits, and then the database's `login` script,
 * which applies them to every session. tests/source/budget.test.ts fails if a script takes another way.
 */
export const budgeted = (...login: readonly string[]): readonly string[] => [CREDENTIALS, budget, ...login];
