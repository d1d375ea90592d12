// Finds the page and the groups of a command.
import type { Command } from 'commander';
import { CHANGES } from './changes.ts';
import { DIAGNOSIS } from './diagnosis.ts';
import { LOCAL_CLUSTER } from './local-cluster.ts';
import { type Groups, type Page, SHARED_FLAGS, type Task } from './page.ts';
import { PROTECTION } from './protection.ts';
import { SETUP } from './setup.ts';
import { TESTING } from './testing.ts';

export const TASKS: readonly Task[] = [DIAGNOSIS, PROTECTION, CHANGES, LOCAL_CLUSTER, TESTING, SETUP];

const ROOT: Page = {
  examples: {
    'Find out what is wrong with a database': 'perdure why sts/db -n shop',
    'Start a local cluster': 'perdure up --detach',
    'See the flags, examples and exit statuses of a command': 'perdure restore --help',
  },
  exits: { 0: 'success', 1: 'an error or a refusal; some commands also use 2 and 3 for a verdict' },
};

/** The name of a command after `perdure`, such as `image load`. */
export const pathOf = (command: Command): string =>
  command.parent === null ? '' : `${pathOf(command.parent)} ${command.name()}`.trim();

export function pageOf(command: Command): Page | undefined {
  const path = pathOf(command);
  return path === '' ? ROOT : TASKS.find(({ pages }) => path in pages)?.pages[path];
}

/** The groups of the top-level commands. Commander's own `help` command ends the last one. */
export const commandGroups = (): Groups =>
  Object.fromEntries(
    TASKS.map((task) => {
      const names = Object.keys(task.pages).filter((path) => !path.includes(' '));
      return [task.heading, [...names, ...(task === TASKS.at(-1) ? ['help'] : [])].join(' ')];
    }),
  );

/** The groups of a command's flags, with its own first. A short command has none. */
export function flagGroupsOf(command: Command): Groups {
  const own = pageOf(command)?.flags;
  return own === undefined ? {} : { ...own, ...SHARED_FLAGS, ...own };
}
