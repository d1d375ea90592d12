import { nameSuffix } from '../../../base/random.ts';
import type { Context } from '../../base/context.ts';
import { compact } from '../../databases/shell/script.ts';
import type { Member, Values } from '../../workload/transfer/member.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import type { Agent } from './launch.ts';
import SCRIPT from './pipe.sh?raw' with { type: 'text' };
import { type Direction, HEARTBEAT_MS, PIPE_CLOSED } from './protocol.ts';

const MESSAGES_TAIL = 2000;

/** An agent, and the directories that it shares with a container: from the container's path to the agent's. */
export interface Beside {
  readonly agent: Agent;
  readonly shared: ReadonlyMap<string, string>;
}

export interface Invocation {
  readonly member: Member;
  readonly command: readonly string[];
  readonly values?: Values | undefined;
  readonly onMessages?: ((text: string) => void) | undefined;
}

/** A command that is connected to an agent, but has not started. */
interface Piped {
  /**
   * Runs the command, and `work`, which makes the agent use the pipe. Resolves only if both succeed.
   * @throws CommandFailed
   */
  run<T>(work: () => Promise<T>): Promise<T>;
  close(): void;
}

export async function connect(
  { random, clock }: Context,
  { agent, shared }: Beside,
  direction: Direction,
  { member, command, values, onMessages }: Invocation,
): Promise<Piped> {
  const tag = `perdure-${nameSuffix(random, 12)}`;
  const roots = [...shared.keys()].sort((a, b) => b.length - a.length);
  const dialog = await member.open(
    ['sh', '-c', compact(SCRIPT), 'sh', tag, direction, roots.join('\n'), ...command],
    values,
  );
  try {
    const path = await dialog.expect(tag);
    const root = roots.find((each) => path.startsWith(`${each}/`));
    if (root === undefined) throw new Error(`${member.name} cannot create a named pipe on its volume`);
    await agent.call('attach', { path: shared.get(root) + path.slice(root.length), token: tag, direction });
  } catch (error) {
    dialog.close();
    throw error;
  }
  const finish = async (): Promise<void> => {
    let messages = '';
    const status = await dialog.expect(tag, (line) => {
      if (line !== '') messages = `${messages}${line}\n`.slice(-MESSAGES_TAIL);
    });
    if (status === '0') return onMessages?.(messages);
    // If the agent is gone, the command only failed because of that.
    await agent.call('hello', null);
    throw new CommandFailed(messages.trim() || `the command exited with status ${status}`);
  };
  return {
    close: () => dialog.close(),
    async run(work) {
      // Container runtimes close an exec that has been idle for some hours.
      const keepOpen = (): void => {
        dialog.proceed();
        timer = clock.setTimer(HEARTBEAT_MS, keepOpen);
      };
      let timer = clock.setTimer(HEARTBEAT_MS, keepOpen);
      dialog.proceed('run');
      const finished = finish();
      const working = work().catch(async (error: Error) => {
        if (direction === 'in' && error.message.endsWith(PIPE_CLOSED)) await finished;
        throw error;
      });
      const [result] = await member
        .watch(Promise.all([working, finished]))
        .catch(member.failed)
        .finally(() => timer.cancel());
      return result;
    },
  };
}
