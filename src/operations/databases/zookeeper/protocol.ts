// Implements the few messages of ZooKeeper's client protocol that a query needs. zkCli.sh is avoided, because its JVM
// would count against the memory limit of the server's container.

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

const sized = (...parts: readonly Buffer[]): Buffer => Buffer.concat([int(Buffer.concat(parts).length), ...parts]);

/** Encodes bytes as a printf format string. */
export const escaped = (bytes: Uint8Array): string =>
  [...bytes].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');

const [GET_DATA, SYNC, CLOSE] = [4, 9, -11];
const SESSION_MS = 10_000;
/** This znode holds the membership, even without dynamic reconfiguration. Every client may read it. */
const CONFIG = sized(Buffer.from('/zookeeper/config'));
const NO = Buffer.alloc(1);

export const CONNECT: string = escaped(
  sized(Buffer.alloc(12), int(SESSION_MS), Buffer.alloc(8), sized(Buffer.alloc(16)), NO),
);

/**
 * The requests that follow CONNECT: sync, read the membership, and close the session. A follower answers a sync only
 * after a round trip to its leader, so an answer proves that the leader is reachable.
 */
export const REQUESTS: string = escaped(
  Buffer.concat([
    sized(int(1), int(SYNC), CONFIG),
    sized(int(2), int(GET_DATA), CONFIG, NO),
    sized(int(3), int(CLOSE)),
  ]),
);

function framesIn(bytes: Buffer): readonly Buffer[] {
  const end = bytes.length < 4 ? Number.POSITIVE_INFINITY : 4 + bytes.readUInt32BE();
  return end > bytes.length ? [] : [bytes.subarray(4, end), ...framesIn(bytes.subarray(end))];
}

/**
 * Parses the replies to CONNECT and REQUESTS. A server that requires a login answers the sync with an error. It still
 * counts as serving, but `config` is undefined.
 */
export function repliesIn(bytes: Buffer): { readonly serves: boolean; readonly config: string | undefined } {
  const [, synced, data] = framesIn(bytes);
  // The request's number, a zxid and an error code come before the data.
  const isRead = data !== undefined && data.length >= 20 && data.readInt32BE(12) === 0;
  return {
    serves: synced !== undefined,
    config: isRead ? data.toString('utf8', 20, 20 + data.readInt32BE(16)) : undefined,
  };
}
