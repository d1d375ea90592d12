// If a container has no room for its database's client, Perdure's own process stands in for that client.
import type { Clock } from '../../base/clock.ts';
import type { ExecStreams } from '../../client/exec.ts';

/** A script reports this before it has printed or changed anything. It may then be run again with `ASKING`. */
export const NO_ROOM = 'the container has too little free memory for its client';

/** With this prefix, such a script only prints a request for the stand-in. */
export const ASKING: readonly string[] = ['env', 'PERDURE_STAND_IN=true'];

export interface StandInAccess {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Runs a command in the database's container. */
  exec(command: readonly string[], streams: ExecStreams): Promise<void>;
}

export const lacksRoom = (error: unknown): boolean => error instanceof Error && error.message.includes(NO_ROOM);

/** Yields what the script that printed `request` would have printed. */
export async function* standIn(request: string, access: StandInAccess): AsyncGenerator<Buffer> {
  const { answer } = await import('./mongodb/stand-in/answer.ts');
  yield* answer(request, access);
}
