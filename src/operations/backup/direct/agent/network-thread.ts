// TLS, HTTP and the MD5 of each part take as long as all the rest of a transfer, so they get a thread.
import type { MessagePort } from 'node:worker_threads';
import { Channel } from '../channel.ts';
import type { CommandCalls, Fetching, Parting, SentPart } from '../protocol.ts';
import { receiveBlocks, sendBlocks } from './blocks.ts';
import { download } from './download.ts';
import { failureBeingRetried, RequestFailed } from './requests.ts';
import { upload } from './upload.ts';

export type StoredRef = Pick<Fetching, 'index' | 'bytes'>;

/** The port for a call's data is posted just before the call. */
export interface NetworkCalls {
  /** Returns the parts if the store needs their MD5. */
  upload(parting: Parting): Promise<readonly SentPart[]>;
  /** Returns why a request has failed for good, or null. Any other error is about the file. */
  download(file: StoredRef): Promise<string | null>;
  failureBeingRetried(_: null): Promise<string | undefined>;
}

export type Signing = Pick<CommandCalls, 'signPart' | 'signRange'>;

export function runNetworkThread(parent: MessagePort): void {
  const main = new Channel<Signing, NetworkCalls>((line) => parent.postMessage(line));
  let data: MessagePort;
  parent.on('message', (message: string | MessagePort) => {
    if (typeof message === 'string') main.receive(message);
    else data = message;
  });
  main.handlers = {
    async upload(parting) {
      const parts: SentPart[] = [];
      for await (const part of upload(receiveBlocks(data), parting, (each) => main.call('signPart', each)))
        if (parting.needsMd5) parts.push(part);
      return parts;
    },
    download: ({ index, bytes }) =>
      sendBlocks(
        data,
        download(bytes, (range) => main.call('signRange', { ...range, index })),
      ).then(
        () => null,
        (error: unknown) => (error instanceof RequestFailed ? error.message : Promise.reject(error)),
      ),
    failureBeingRetried: async () => failureBeingRetried(),
  };
}
