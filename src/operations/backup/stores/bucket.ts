// What ObjectStore needs from a cloud. An adapter retries transient errors, and its other errors name the object.
import type { Clock } from '../../../base/clock.ts';
import type { Part, Range, SentPart, SignedRequest } from '../direct/protocol.ts';
import type { Upload } from './store.ts';

/** A write that must create its object found one with that key. */
export class ObjectExists extends Error {}

export interface Timing {
  /** The clock for signatures, and for the pauses between attempts. */
  readonly clock: Clock;
  /** The idle timeout: the longest time that a connection may go without transferring data. */
  readonly stallMs?: number;
}

export interface ObjectId {
  readonly key: string;
  /** Default: the current version. */
  readonly version?: string | undefined;
}

export interface Version extends ObjectId {
  /** When it was written, in ms. */
  readonly since: number;
  /** When it was deleted or replaced, if the cloud records that. For a delete marker, this equals `since`. */
  readonly until?: number | undefined;
  readonly isCurrent: boolean;
}

export interface Page<T> {
  readonly items: readonly T[];
  /** The token of the next page. */
  readonly next: string | undefined;
}

export interface Head {
  readonly bytes: number | undefined;
  /** Changes when the object is replaced. */
  readonly tag: string | undefined;
  /** The ID of the upload that created the object. */
  readonly upload?: string | undefined;
  /** The object is in an archive tier, and cannot be read until it has been fetched from there. */
  readonly isArchived?: boolean;
}

/** Where a broken download continues. The request fails if the object no longer has this tag. */
export interface Resume extends Pick<Head, 'tag'> {
  readonly offset: number;
}

export interface Download extends Head {
  readonly body: AsyncIterable<Buffer>;
  /** False if the body starts at the object's first byte. */
  readonly isPartial: boolean;
}

/** An object that is being created in parts. This process sends them with `send`, or lets a pod do so with `sign`. */
export interface PartedUpload extends Pick<Upload, 'parting' | 'sign' | 'probe'> {
  /** Returns the part's ETag, if `complete` needs it. */
  send(part: Part, body: Buffer, signal: AbortSignal): Promise<string | undefined>;
  /** @throws ObjectExists */
  complete(parts: readonly SentPart[]): Promise<void>;
  /** Whether the store's own checksums show that the completed object consists of these parts. */
  proves(head: Head, parts: readonly SentPart[]): boolean;
  abort?(signal: AbortSignal): Promise<void>;
}

/** Methods throw `AccessDenied`, `ObjectLocked` or `ObjectMissing` where the cloud says so. */
export interface Bucket {
  /** Such as `s3://backups`. */
  readonly address: string;
  readonly hasTls: boolean;
  /** The size of every part of an upload, if the user has fixed it. */
  readonly partBytes?: number | undefined;
  /** True for a store that only imitates a cloud, and may replace an object although `put` was to create it. */
  readonly mayIgnoreConditions?: boolean;
  /** In ascending order. */
  keys(prefix: string, token?: string, most?: number): Promise<Page<string>>;
  /** Of a key's versions with the same time, the newer one comes first. */
  versions(prefix: string, token?: string): Promise<Page<Version>>;
  head(object: ObjectId): Promise<Head>;
  get(object: ObjectId, resume?: Resume): Promise<Download>;
  /** With the ID of an `upload`, this only creates. @throws ObjectExists */
  put(key: string, body: Buffer, upload?: string): Promise<void>;
  begin(key: string, upload: string): Promise<PartedUpload>;
  delete(key: string): Promise<void>;
  /** The request gives access to no other object. */
  signRange(object: ObjectId, range: Range): Promise<SignedRequest>;
}

/** Reads pages until the last one, or until it has `most` items. */
export async function allPages<T>(
  read: (token: string | undefined, most: number | undefined) => Promise<Page<T>>,
  most?: number,
): Promise<readonly T[]> {
  const all: T[] = [];
  for (let token: string | undefined; ; ) {
    const { items, next } = await read(token, most && most - all.length);
    for (const item of items) all.push(item);
    if (!next || (most !== undefined && all.length >= most)) return all;
    token = next;
  }
}

export const rangeHeader = ({ offset, bytes }: Range): string => `bytes=${offset}-${offset + bytes - 1}`;
export const totalBytes = (parts: readonly Pick<Range, 'bytes'>[]): number =>
  parts.reduce((sum, { bytes }) => sum + bytes, 0);
