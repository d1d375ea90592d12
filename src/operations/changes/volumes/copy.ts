// Copies one volume to another in passes. Each pass sends only the files that changed since the previous pass. The
// copying is done by movers, which are helper pods that mount the volumes.

import { PassThrough } from 'node:stream';
import { bytesText } from '../../../base/bytes.ts';
import { isWorthAHelper } from '../../backup/direct/choose.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { flagFor } from '../../custody/risks.ts';
import { assign, compact, FLUSH } from '../../databases/shell/script.ts';
import { lostAndFound, unreadableText } from '../../movers/lost-and-found.ts';
import type { Mover } from '../../movers/mover.ts';
import { withProgress } from '../../workload/transfer/progress.ts';
import CLEAR_XATTRS from './clear-xattrs.pl?raw' with { type: 'text' };
import SCRIPT from './copy.sh?raw' with { type: 'text' };
import { sendDirectly } from './link.ts';
import PATCH from './patch.pl?raw' with { type: 'text' };
import PROPERTIES from './properties.pl?raw' with { type: 'text' };
import { whyTooFull } from './room.ts';

const MAX_LIVE_PASSES = 4;
/** Live copying ends once a pass is this small, because little remains to copy during the downtime. */
export const SMALL_BYTES = 32 * 1024 * 1024;
const BUFFER_BYTES = 4 * 1024 * 1024;

/**
 * A `live` pass runs while the member may still write to the volume. An `exact` pass runs after the member has stopped.
 */
type Mode = 'live' | 'exact';

export interface Side {
  readonly mover: Mover;
  readonly path: string;
}

export interface Copy {
  readonly claim: string;
  readonly from: Side;
  readonly to: Side;
  /** The movers are known not to reach each other. */
  readonly isRelayed?: boolean;
}

const command = ({ path }: Side, action: string, ...rest: readonly string[]): readonly string[] => [
  'sh',
  '-c',
  [
    assign('patch_pl', compact(PATCH)),
    assign('clear_xattrs_pl', compact(CLEAR_XATTRS)),
    assign('properties_pl', compact(PROPERTIES)),
    compact(FLUSH + SCRIPT),
  ].join('\n'),
  'sh',
  action,
  path,
  ...rest,
];

async function measure(side: Side, action: string, ...rest: readonly string[]): Promise<number> {
  const bytes = Number.parseInt(await side.mover.text(command(side, action, ...rest)), 10);
  if (Number.isNaN(bytes)) throw new OperationError(`the mover could not measure ${side.path}`);
  return bytes;
}

/**
 * Pipes the output of a command in the source mover, through this process, into a command in the target mover. Both
 * ends check the stream's length and checksum.
 */
async function relay(
  context: Context,
  { from, to }: Copy,
  send: readonly string[],
  receive: string,
  bytes?: number,
): Promise<void> {
  const pipe = new PassThrough({ highWaterMark: BUFFER_BYTES }).on('error', () => {});
  await Promise.all([
    from.mover.run(send, {}, { output: pipe }).then(() => pipe.end()),
    to.mover.run(command(to, receive), {}, { input: bytes === undefined ? pipe : withProgress(context, pipe, bytes) }),
  ]).finally(() => pipe.destroy());
}

/** The copies whose movers could not connect. That is not tried again, because the member may be down by then. */
const blocked = new WeakSet<Copy>();

/** Connects two containers of one pod through a named pipe. The comparison at the end checks what has arrived. */
async function sendWithinPod({ from, to }: Copy, mode: Mode): Promise<void> {
  await from.mover.run(command(from, 'make-pipe'));
  await Promise.all([from.mover.run(command(from, 'pipe-out', mode)), to.mover.run(command(to, 'pipe-in'))]);
}

async function send(context: Context, copy: Copy, mode: Mode, bytes: number): Promise<void> {
  const { from, to } = copy;
  const sending = { member: from.mover, command: command(from, 'send', mode) };
  const receiving = { member: to.mover, command: command(to, 'receive') };
  if (!copy.isRelayed && !blocked.has(copy) && isWorthAHelper(context.transfer, bytes)) {
    if (await sendDirectly(context, sending, receiving, to.mover.address, bytes)) return;
    blocked.add(copy);
  }
  await relay(context, copy, sending.command, 'receive', bytes);
}

async function pass(context: Context, copy: Copy, mode: Mode): Promise<number> {
  const { claim, from, to } = copy;
  const bytes = await measure(from, 'scan', mode);
  context.report({ kind: 'waiting', reason: `copying ${bytesText(bytes)} of ${claim}` });
  if (from.mover === to.mover) await from.mover.run(command(from, 'copy', mode, to.path));
  else {
    await relay(context, copy, command(from, 'removed'), 'remove');
    await (from.mover.name === to.mover.name ? sendWithinPod(copy, mode) : send(context, copy, mode, bytes));
  }
  return bytes;
}

/**
 * Checks that the data fits both the new volume's file system and the new claim's size (`capacity`). The two can
 * differ, because not every file system enforces the claim's size.
 * @throws OperationError
 */
export async function checkRoom({ claim, from, to }: Copy, capacity: number): Promise<void> {
  const [used, copied, free] = await Promise.all([measure(from, 'used'), measure(to, 'used'), measure(to, 'free')]);
  const why = whyTooFull(claim, used, Math.min(copied + free, capacity));
  if (why !== undefined) throw new OperationError(why);
}

export interface Pass {
  readonly bytes: number;
  readonly seconds: number;
}

/** Copies while the member is still running. Repeats the copy as long as each pass halves the amount left to copy. */
export async function copyLive(context: Context, copy: Copy): Promise<readonly Pass[]> {
  const passes: Pass[] = [];
  for (let before = Number.POSITIVE_INFINITY; passes.length < MAX_LIVE_PASSES; ) {
    const began = context.clock.monotonic();
    const bytes = await pass(context, copy, 'live');
    passes.push({ bytes, seconds: (context.clock.monotonic() - began) / 1000 });
    if (bytes < SMALL_BYTES || bytes > before / 2) break;
    before = bytes;
  }
  return passes;
}

/** Whether a mover can read all of a claim's files. Otherwise its copy does not supersede it, and this warns. */
export async function isWhollyRead(context: Context, claim: string, { mover, path }: Side): Promise<boolean> {
  if ((await lostAndFound(mover, path)) !== 'unreadable') return true;
  context.warn('guarded', `${unreadableText(claim)}. Releasing the old volume will need ${flagFor('only-copy')}`);
  return false;
}

/** A hash of a volume's file listing. If `ofContents` is true, the hash also covers the files' contents. */
export const digestOf = (side: Side, ofContents: boolean): Promise<string> =>
  side.mover.text(command(side, 'digest', ofContents ? 'contents' : 'listing'));

/**
 * Runs the final copy pass, and returns the volume's digest. Call it only once all writes to the source have stopped.
 * @throws OperationError if the source and the copy still differ
 */
export async function finishCopy(context: Context, copy: Copy, comparesContents: boolean): Promise<string> {
  await pass(context, copy, 'exact');
  const [source, target] = await Promise.all([
    digestOf(copy.from, comparesContents),
    digestOf(copy.to, comparesContents),
  ]);
  if (source !== target || !/^[\da-f]{64}/.test(source))
    throw new OperationError(
      `the copy of claim ${copy.claim} differs from its source. The new volume's file system may not keep owners, modes or times`,
    );
  // These are not part of the digest, because kept volumes have digests that earlier releases computed.
  const [before, after] = await Promise.all(
    [copy.from, copy.to].map((side) => side.mover.text(command(side, 'properties'))),
  );
  if (before !== after)
    throw new OperationError(
      `the copy of claim ${copy.claim} differs from its source. The new volume's file system may not keep hard links or extended attributes`,
    );
  return source;
}
