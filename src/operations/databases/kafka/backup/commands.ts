import type { Command } from '../../backup-profile.ts';
import { CREDENTIALS, JAVA, ROWS, shell } from '../../shell/script.ts';
import login from '../login.sh?raw' with { type: 'text' };
import server from '../server.sh?raw' with { type: 'text' };
import compiled from './program.txt?raw' with { type: 'text' };
import run from './run.sh?raw' with { type: 'text' };
import scratch from './scratch.sh?raw' with { type: 'text' };
import survey from './survey.sh?raw' with { type: 'text' };

/** The name of the backup file that holds the Kafka records. java/Format.java describes its format. */
export const RECORDS = 'records';

export const SURVEY: Command = shell([ROWS, JAVA, server, survey]);

/**
 * Prints the broker's `zookeeper.connect`. A broker in KRaft mode prints nothing, even if it still has that setting.
 */
export const ZOOKEEPER_CONNECT: Command = shell([
  JAVA,
  server,
  'case $roles in *zookeeper) setting zookeeper.connect ;; esac',
]);

/**
 * Builds a command that runs the Java backup program. `compiled` has two lines: the hash of the Java sources, and the
 * jar in base64.
 */
export const program = (action: 'describe' | 'save' | 'load' | 'load-test' | 'count', report = ''): Command =>
  shell([CREDENTIALS, JAVA, server, login, scratch, run], compiled.split('\n')[1]!, action, report);

export const readReport = (name: string): Command => shell([scratch, 'cat "$scratch.$1.report"'], name);

/** Removes the temporary files, including any that a killed backup left behind. */
export const CLEAN: Command = shell([scratch, 'rm -rf "$scratch".*']);
