// The agent's entry point. One process handles one transfer, so its exit closes the pipe whatever has failed.
import type { Interface } from 'node:readline';
import { isMainThread } from 'node:worker_threads';
import { exitAtOnce } from '../../../../host/processes.ts';
import { Channel } from '../channel.ts';
import { type AgentCalls, type CommandCalls, SILENCE_MS } from '../protocol.ts';
import { callsFor } from './calls.ts';
import { runPipeThread } from './pipe-thread.ts';

/** Set by `AGENT_COMMAND`. */
declare const lines: Interface;
declare const program: string;

if (isMainThread) {
  const channel = new Channel<CommandCalls, AgentCalls>((line) => process.stdout.write(line));
  channel.handlers = callsFor(channel, program);
  const silence = setTimeout(exitAtOnce, SILENCE_MS);
  lines.on('close', exitAtOnce).on('line', (line) => {
    silence.refresh();
    channel.receive(line);
  });
  process.on('uncaughtException', ({ message }) => process.stderr.write(message, exitAtOnce));
} else runPipeThread();
