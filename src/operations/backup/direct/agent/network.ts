import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import { Channel } from '../channel.ts';
import type { Parting, SentPart } from '../protocol.ts';
import { receiveBlocks, sendBlocks } from './blocks.ts';
import type { NetworkCalls, Signing, StoredRef } from './network-thread.ts';
import { RequestFailed } from './requests.ts';

/** Uploads and downloads in the thread of network-thread.ts. */
export class Network {
  readonly #thread: Worker;
  readonly #channel: Channel<NetworkCalls, Signing>;

  constructor(program: string, signing: Signing) {
    this.#thread = new Worker(program, { eval: true, execArgv: [] });
    this.#channel = new Channel((line) => this.#thread.postMessage(line));
    this.#channel.handlers = signing;
    this.#thread.on('message', (line: string) => this.#channel.receive(line));
  }

  #connect(): MessagePort {
    const { port1, port2 } = new MessageChannel();
    this.#thread.postMessage(port2, [port2]);
    return port1;
  }

  async upload(content: AsyncIterable<Buffer>, parting: Parting): Promise<readonly SentPart[]> {
    const [, parts] = await Promise.all([sendBlocks(this.#connect(), content), this.#channel.call('upload', parting)]);
    return parts;
  }

  /** @throws RequestFailed, or Error if the file has another size */
  download({ index, bytes }: StoredRef): AsyncIterable<Buffer> {
    const port = this.#connect();
    const failed = new AbortController();
    this.#channel.call('download', { index, bytes }).then(
      (why) => why === null || failed.abort(new RequestFailed(why)),
      (error: unknown) => failed.abort(error),
    );
    return receiveBlocks(port, failed.signal);
  }

  failureBeingRetried(): Promise<string | undefined> {
    return this.#channel.call('failureBeingRetried', null);
  }
}
