import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import type { Timer } from '../../../base/clock.ts';
import type { Context } from '../../base/context.ts';
import { AGENT_IMAGE, MoverUnavailable } from '../../movers/mover.ts';
import { checkHelpers } from '../../workload/pods/lost.ts';
import { AGENT_MEBIBYTES } from '../../workload/pods/sizes.ts';
import type { Place } from '../../workload/transfer/member.ts';
import { AGENT_COMMAND, readAgent } from './agent/program.ts';
import { Channel } from './channel.ts';
import { type AgentCalls, type CommandCalls, HEARTBEAT_MS, SILENCE_MS } from './protocol.ts';

/** A running agent. */
export class Agent extends Channel<AgentCalls, CommandCalls> {
  readonly #connection = new AbortController();
  #heartbeat: Timer | undefined;
  hasZstd = false;

  /** Starts an agent in a container that has Node.js. Calls reject with MoverUnavailable or HelperLost once it is gone. */
  static async start(context: Context, place: Place): Promise<Agent> {
    const [input, output, errors] = [new PassThrough(), new PassThrough(), new PassThrough({ encoding: 'utf8' })];
    const agent = new Agent((line) => input.write(line));
    let said = '';
    errors.on('data', (text: string) => {
      said = (said + text).slice(-500);
    });
    createInterface({ input: output }).on('line', (line) => agent.receive(line));
    input.write(`${JSON.stringify(await readAgent())}\n`);
    const signal = AbortSignal.any([context.signal, agent.#connection.signal]);
    const lost = (why: string): void => {
      const ended = new MoverUnavailable(`the transfer in pod ${place.pod} ended: ${why}`);
      checkHelpers({ ...context, signal }, place)(ended).catch((error) => agent.stop(context.signal.reason ?? error));
    };
    context.client.exec({ ...place, command: AGENT_COMMAND }, { input, output, errors, signal }).then(
      () => lost(said.trim() || 'its process exited'),
      ({ message }: Error) => lost(said.trim() || message.replace(AGENT_COMMAND.join(' '), 'node')),
    );
    agent.#watch(context, () => agent.stop(new MoverUnavailable(`pod ${place.pod} does not respond`)));
    const greeting = await agent.call('hello', null).catch(({ message }: Error) => {
      agent.stop();
      throw new MoverUnavailable(
        `the mover cannot run Node.js. Make ${AGENT_IMAGE} available, or name a copy with --mover-image (${message})`,
      );
    });
    if ((greeting.memoryLimit ?? Number.POSITIVE_INFINITY) < AGENT_MEBIBYTES * 2 ** 20) {
      agent.stop();
      throw new MoverUnavailable(`the namespace limits pod ${place.pod} to less than ${AGENT_MEBIBYTES} MiB of memory`);
    }
    agent.hasZstd = greeting.hasZstd;
    return agent;
  }

  #watch({ clock }: Context, onSilence: () => void): void {
    let unanswered = 0;
    const beat = (): void => {
      this.#heartbeat = clock.setTimer(HEARTBEAT_MS, beat);
      if (++unanswered * HEARTBEAT_MS > SILENCE_MS) onSilence();
      this.call('hello', null).then(
        () => unanswered--,
        () => {},
      );
    };
    this.#heartbeat = clock.setTimer(HEARTBEAT_MS, beat);
  }

  /** Reports the bytes that the agent moves from now on. */
  showProgress({ report }: Context, totalBytes?: number): void {
    let bytes = 0;
    this.handlers.progress = async (more) => {
      bytes += more.bytes;
      report({ kind: 'bytes', ...more, bytes, ...(totalBytes !== undefined && { totalBytes }) });
    };
  }

  stop(reason = new Error('the transfer was stopped')): void {
    this.#heartbeat?.cancel();
    this.fail(reason);
    this.#connection.abort();
  }
}
