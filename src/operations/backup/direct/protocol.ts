// The messages between a command and its agent: the Node.js program that moves data in a helper pod.
import type { Flow } from '../../../base/stream-flow.ts';
import type { Compression } from '../../workload/transfer/filters.ts';
import type { Measured } from '../../workload/transfer/receipt.ts';

/** One HTTP request that the command has authorized. The agent never has the store's credentials. */
export interface SignedRequest {
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** A CA bundle in PEM format. */
  readonly ca?: string | undefined;
  /** The one-time key of another agent's server, in hex. */
  readonly key?: string;
  /** The status and the Range header that mean success. Default: any status below 300. */
  readonly expects?: { readonly status: number; readonly range?: string };
}

export const isAccepted = ({ expects }: SignedRequest, status: number, range: string | undefined): boolean =>
  expects === undefined ? status < 300 : status === expects.status && range === (expects.range ?? range);

export interface Probe extends SignedRequest {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly body?: string;
}

export interface Range {
  readonly offset: number;
  readonly bytes: number;
}

export interface Part extends Range {
  /** Starts at 1. */
  readonly number: number;
  /** In hex. Empty unless `Upload.needsMd5` is set. */
  readonly md5: string;
  readonly isLast?: boolean;
}

export interface SentPart extends Part {
  readonly etag: string | undefined;
}

/** How a stream is cut into parts: all of `partBytes`, or sized for `expectedBytes`. */
export interface Parting {
  readonly needsMd5: boolean;
  /** A part may be sent only once the one before it is stored. */
  readonly isOrdered?: boolean;
  /** An empty stream has no part, instead of an empty one. */
  readonly skipsEmpty?: boolean;
  readonly maxParts?: number;
  readonly partBytes?: number | undefined;
  readonly expectedBytes?: number | undefined;
}

export interface Sending extends Parting {
  readonly compression?: Compression | undefined;
  /** Public keys in hex. */
  readonly recipients?: readonly string[] | undefined;
}

export interface Sent {
  readonly source: Measured;
  readonly stored: Measured;
  readonly parts: readonly SentPart[];
}

/** A stored file. `index` identifies it in the agent's requests. */
export interface Fetching extends Measured {
  readonly index: number;
  readonly source: Measured | undefined;
  readonly compression: Compression | undefined;
  readonly isEncrypted: boolean;
}

export interface Listening {
  readonly port: number;
  readonly key: string;
}

/** `out`: the data leaves the container. */
export type Direction = 'in' | 'out';

export interface AgentCalls {
  hello(_: null): Promise<{ readonly hasZstd: boolean; readonly memoryLimit: number | undefined }>;
  /** Sends one request, and does not retry it. */
  probe(request: Probe): Promise<void>;
  /** Opens a named pipe, and checks that it holds `token`. */
  attach(pipe: { readonly path: string; readonly token: string; readonly direction: Direction }): Promise<void>;
  /** Compresses, encrypts and uploads what the pipe carries. */
  save(sending: Sending): Promise<Sent>;
  /** Writes a stored file's content to the pipe. Returns how the file is corrupt, or null. */
  load(file: Fetching): Promise<string | null>;
  digest(file: { readonly index: number; readonly bytes: number }): Promise<Measured>;
  /** Uploads what the pipe carries as it is, and returns its length. */
  forward(_: null): Promise<number>;
  /** Starts a server that writes uploaded parts to the pipe. */
  receive(_: null): Promise<Listening>;
  /** Closes the pipe, and returns how many bytes were written to it. */
  end(_: null): Promise<number>;
  serve(files: { readonly paths: readonly string[]; readonly writes: boolean }): Promise<Listening>;
}

export interface CommandCalls {
  signPart(part: Part): Promise<SignedRequest>;
  signRange(range: Range & { readonly index: number }): Promise<SignedRequest>;
  /** Returns the key of one encrypted file, given its header. Both are in hex. */
  unwrap(file: { readonly index: number; readonly header: string }): Promise<string>;
  /** Its bytes are those since the last call. */
  progress(flow: Flow): Promise<void>;
}

/** The command calls `hello` this often. An agent exits after `SILENCE_MS` without a message. */
export const HEARTBEAT_MS = 20_000;
export const SILENCE_MS = 5 * 60_000;
/** The end of an agent's error if the command has stopped reading. The command's own message then gives the cause. */
export const PIPE_CLOSED = 'the command closed its pipe';
