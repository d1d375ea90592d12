import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { statSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Clock, Timer } from '../../../base/clock.ts';
import { HELPER_ENVIRONMENT } from './support.ts';

/** Connects from the host's network namespace. */
export function dial(host: string, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, allowHalfOpen: true });
    socket.once('error', reject);
    socket.once('connect', () => {
      socket.off('error', reject);
      resolve(socket);
    });
  });
}

const NO_CONNECTION = 3;
const TRY = `
const [host, port] = process.argv.slice(1);
const socket = require('node:net').connect({ host, port, timeout: 5000 });
const fail = () => process.exit(${NO_CONNECTION});
socket.on('connect', () => process.exit(0)).on('error', fail).on('timeout', fail);
`;

/** Whether a connection can be made from inside a network namespace. Null if the attempt proves nothing, as when the pod is gone. */
export function connectsFrom(namespace: string, host: string, port: number): Promise<boolean | null> {
  const identity = (): number | undefined => statSync(namespace, { throwIfNoEntry: false })?.ino;
  const before = identity();
  const args = [`--net=${namespace}`, process.execPath, '-e', TRY, host, String(port)];
  return new Promise((resolve) => {
    execFile('nsenter', args, { env: { ...HELPER_ENVIRONMENT } }, (error) => {
      if (error === null) resolve(true);
      else resolve(error.code === NO_CONNECTION && identity() === before ? false : null);
    }).unref();
  });
}

/** A script that connects inside its network namespace and passes the unread socket to its parent. */
const HELPER = `
const { connect } = require('node:net');
const dial = (port, host) => new Promise((done, fail) => {
  const socket = connect({ port, host, noDelay: true }).pause().once('error', fail).once('connect', () => done(socket));
});
process.on('disconnect', () => process.exit());
process.on('message', ({ id, port }) => dial(port, '127.0.0.1')
  .catch((error) => dial(port, '::1').catch(() => { throw error; }))
  .then((socket) => process.send({ id }, socket), ({ code, message }) => process.send({ id, code, message })));
`;
const IDLE_MS = 30_000;

interface Reply {
  readonly id: number;
  readonly code?: string;
  readonly message?: string;
}

interface Helper {
  readonly child: ChildProcess;
  readonly waiting: Map<number, (reply: Reply, socket?: Socket) => void>;
  idle: Timer | null;
}

/**
 * Connects to a pod's localhost. A socket belongs to the network namespace it was created in. A helper process
 * therefore creates the socket in the pod's namespace and passes it back. Each pod has at most one helper, which is
 * stopped when idle.
 */
export class InnerDialer {
  readonly #clock: Clock;
  readonly #helpers = new Map<string, Helper>();
  #last = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Connects to `port` on localhost in the network namespace at the path `namespace`. Rejects with the connection
   * error, whose `code` is ECONNREFUSED, for example.
   */
  dial(namespace: string, port: number): Promise<Duplex> {
    const helper = this.#helpers.get(namespace) ?? this.#start(namespace);
    const id = ++this.#last;
    helper.idle?.cancel();
    helper.idle = null;
    return new Promise((resolve, reject) => {
      helper.waiting.set(id, ({ code, message }, socket) => {
        helper.waiting.delete(id);
        if (helper.waiting.size === 0) helper.idle = this.#clock.setTimer(IDLE_MS, () => this.forget(namespace));
        if (socket === undefined) reject(Object.assign(new Error(message), { code }));
        else resolve(Object.assign(socket, { allowHalfOpen: true }));
      });
      helper.child.send({ id, port }, () => undefined);
    });
  }

  /** Kills the helper of a namespace, so that it does not keep the namespace alive. */
  forget(namespace: string): void {
    const helper = this.#helpers.get(namespace);
    this.#helpers.delete(namespace);
    helper?.idle?.cancel();
    helper?.child.kill('SIGKILL');
  }

  close(): void {
    for (const namespace of this.#helpers.keys()) this.forget(namespace);
  }

  #start(namespace: string): Helper {
    const child = spawn('nsenter', [`--net=${namespace}`, process.execPath, '-e', HELPER], {
      env: { ...HELPER_ENVIRONMENT },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    const helper: Helper = { child, waiting: new Map(), idle: null };
    this.#helpers.set(namespace, helper);
    child.unref();
    child.channel?.unref();
    child.on('message', (reply: Reply, socket) => helper.waiting.get(reply.id)?.(reply, socket as Socket | undefined));
    const ended = (): void => {
      if (this.#helpers.get(namespace) === helper) this.#helpers.delete(namespace);
      for (const [id, answer] of helper.waiting) answer({ id, message: 'the connection helper in the pod exited' });
      helper.idle?.cancel();
    };
    child.once('error', ended);
    child.once('exit', ended);
    return helper;
  }
}
