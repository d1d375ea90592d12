import type { Server } from './server.ts';

/** One figure of a scenario. */
export interface Figure {
  readonly name: string;
  readonly value: number;
  readonly unit: 'ms' | 's' | '/s' | 'kB/s' | 'MiB' | '%' | '×' | '';
}

export interface Scenario {
  readonly name: string;
  readonly what: string;
  /** Arguments for our own server; a server given by URL is taken as it is. */
  readonly args: readonly string[];
  /** It takes too long for a run of all scenarios. */
  readonly isOnlyByName?: boolean;
  run(server: Server): Promise<readonly Figure[]>;
}
