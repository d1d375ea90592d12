import type { KubeObject } from '../../schema/object.ts';

const command = (name: string): readonly string[] => ['simulated', name];

/**
 * The profile of the simulated database. Its data is a list of rows, stored on the container's first volume. Members
 * with an ordinal above 0 are followers.
 */
export const SIMULATED_PROFILE: KubeObject = {
  apiVersion: 'perdure.dev/v1alpha1',
  kind: 'DataProfile',
  metadata: { name: 'simulated' },
  spec: {
    observe: [{ exec: { command: command('role') }, facts: { role: { match: '(\\w+)' } } }],
    backup: {
      verbatim: true,
      ...Object.fromEntries(['survey', 'save', 'count', 'load', 'read'].map((name) => [name, command(name)])),
    },
  },
};

export interface RowsMember {
  readonly pod: string;
  readonly mountPath: string;
  readonly rows: string[];
}

/** Runs a command of the simulated profile and returns its output. */
export function runCommand({ pod, mountPath, rows }: RowsMember, name: string | undefined, input: string): string {
  switch (name) {
    case 'role':
      return /-[1-9]\d*$/.test(pod) ? 'follower' : 'leader';
    case 'survey':
      return `data\tdata\t${mountPath}\n`;
    case 'count':
      return `rows\t${rows.length}\n`;
    case 'save':
    case 'read':
      return rows.map((row) => `${JSON.stringify(row)}\n`).join('');
    case 'load':
      for (const line of input.split('\n').slice(0, -1)) rows.push(JSON.parse(line));
      return '';
    default:
      throw new Error('simulated pods run only the commands of the profile "simulated"');
  }
}
