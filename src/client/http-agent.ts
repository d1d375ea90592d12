import { type Agent, Agent as PlainAgent } from 'node:http';
import { Agent as SecureAgent } from 'node:https';
import type { ConnectionOptions } from 'node:tls';

/** Node then probes every second, and gives the connection up after ten probes. */
const KEEP_ALIVE_AFTER_MS = 15_000;

interface AgentSettings {
  readonly secure: boolean;
  readonly tls: ConnectionOptions;
  readonly maxSockets?: number;
}

/** A connection pool whose sockets have TCP keep-alive from the start, not only while they are idle. */
export function createAgent({ secure, tls, maxSockets = Number.POSITIVE_INFINITY }: AgentSettings): Agent {
  const pool = { keepAlive: true, keepAliveMsecs: KEEP_ALIVE_AFTER_MS, maxSockets };
  const agent = secure ? new SecureAgent({ ...pool, ...tls }) : new PlainAgent(pool);
  const hooks = agent as unknown as { createConnection(options: object): import('node:net').Socket };
  const connect = hooks.createConnection.bind(agent);
  hooks.createConnection = (options) => connect(options).setKeepAlive(true, KEEP_ALIVE_AFTER_MS);
  return agent;
}

export function closeIdleSockets(agent: Agent): void {
  for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
}
