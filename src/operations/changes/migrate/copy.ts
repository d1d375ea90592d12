// Copies the source's data directory to a directory of the new volume. Without root, each side needs a container that runs
// as its own user.

import { posix } from 'node:path';
import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import { quantityValue } from '../../../base/quantity.ts';
import { NETWORK_POLICIES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { deniedConnection } from '../../base/facts/network-policies.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { flagFor } from '../../custody/risks.ts';
import { requestOf } from '../../custody/swap/bindings.ts';
import { compact, shell } from '../../databases/shell/script.ts';
import { Movers } from '../../movers/mover.ts';
import { READER, VOLUMES } from '../../movers/mover-pod.ts';
import { nameOf } from '../../workload/objects.ts';
import { MOVER_LABEL } from '../../workload/pods/claims.ts';
import { whyExclusive } from '../../workload/pods/exclusive.ts';
import { helperAt } from '../../workload/transfer/member.ts';
import { refuse } from '../change.ts';
import {
  type Copy,
  checkRoom,
  copyLive,
  finishCopy,
  isWhollyRead,
  type Pass,
  type Side,
  SMALL_BYTES,
} from '../volumes/copy.ts';
import { offlineRisk, whyReaderWaits } from '../volumes/mover-room.ts';
import { whyTooFull } from '../volumes/room.ts';
import { withStallLimit } from '../wait.ts';
import script from './copy.sh?raw' with { type: 'text' };
import type { MigrationRun } from './options.ts';
import type { Source } from './source.ts';

/** The copy's directory. It is at the top of the new server's mount, so that renaming puts its files in place. */
export const COPY = '.perdure-copy';

/** How the namespace lets movers work. A rehearsal takes the same route, so that it takes the same time. */
export interface Route {
  /** The source can be read only once it has stopped. */
  readonly isOffline: boolean;
  readonly isRoot: boolean;
  /** A NetworkPolicy keeps movers apart. Finding that out by trying would lengthen the pause. */
  readonly isRelayed: boolean;
}

interface Ends {
  readonly source: Source;
  /** The new workload, and its staged claim on `node`. */
  readonly set: StatefulSet;
  readonly claim: PersistentVolumeClaim;
  readonly node: string | undefined;
  /** The directories of the copy and of the empty database, within that claim. */
  readonly path: string;
  readonly dataPath: string;
  readonly route: Route;
}

export interface DirectoryCopy {
  /** The passes while the source served. */
  readonly passes: readonly Pass[];
  /** Copies the rest once the source has stopped, and stops the movers. `isWhole` is false if other files stay behind. */
  finish(): Promise<{ readonly digest: string; readonly isWhole: boolean }>;
}

const call = (...args: readonly string[]): readonly string[] => ['sh', '-c', compact(script), 'sh', ...args];

/** Whether the volume at `root` has no files outside the `data` directory. Otherwise its copy does not supersede it. */
export async function hasOnlyData(context: Context, claim: string, root: string, data: Side): Promise<boolean> {
  const others = await data.mover.text(call('outside', root, data.path));
  if (others === '') return true;
  context.warn(
    'guarded',
    `claim ${claim} also has ${listed(others.trim().split('\n'))}, outside the data directory. That is not migrated, so releasing the old volume will need ${flagFor('only-copy')}`,
  );
  return false;
}

/** Copies while the source serves, and then calls `use`. */
export async function withDirectoryCopy<T>(
  run: MigrationRun,
  ends: Ends,
  use: (copy: DirectoryCopy) => Promise<T>,
): Promise<T> {
  const { context, options } = run;
  const { source, set, claim, node, route } = ends;
  const { isOffline, isRelayed } = route;

  const watched = withStallLimit(run);
  const readers = new Movers(watched, source.set, { ...options, isUrgent: isOffline }, null);
  const writers = new Movers(watched, set, options, null);
  const stopMovers = (wait: boolean) => Promise.all([readers.stopAll(wait), writers.stopAll(wait)]);
  const old = { volume: 'old', claim: nameOf(source.claim), readOnly: true };
  const [root, to] = [`${VOLUMES}/old`, posix.join(VOLUMES, 'new', ends.path)];
  const from = posix.join(root, source.path);
  const isShared = !isOffline && node === source.pod.spec.nodeName;
  const hasReader = isShared && !(route.isRoot && (await writers.admit()));
  const isDirect = !isShared && !isRelayed && context.transfer !== 'api-server';
  try {
    const mounts = [{ volume: 'new', claim: nameOf(claim) }, ...(isShared ? [old] : [])];
    const writer = await writers.start({
      mounts,
      readOnly: false,
      node,
      isDirect,
      reader: hasReader ? source.set : undefined,
    });
    const beside = helperAt(watched.context, { ...writer.place, container: READER }, async (command) => ({
      command,
      secrets: {},
    }));
    const sharing = hasReader ? { ...writer, ...beside } : writer;
    await writer.run(call('make', to));
    const connect = async (): Promise<Copy> => {
      const reader = isShared
        ? sharing
        : await readers.start({ mounts: [old], readOnly: true, node: source.pod.spec.nodeName, isDirect });
      const copy = {
        claim: old.claim,
        isRelayed,
        from: { mover: reader, path: from },
        to: { mover: writer, path: to },
      };
      await checkRoom(copy, quantityValue(claim.status?.capacity?.storage ?? requestOf(claim)));
      return copy;
    };
    const early = isOffline ? undefined : await connect();
    return await use({
      passes: early === undefined ? [] : await copyLive(context, early),
      async finish() {
        const copy = early ?? (await connect());
        const digest = await finishCopy(context, copy, options.checksums === true);
        const { mover } = copy.from;
        const [isAlone, isRead] = await Promise.all([
          hasOnlyData(context, old.claim, root, copy.from),
          isWhollyRead(context, old.claim, { mover, path: root }),
          writer.run(call('give', to, posix.join(VOLUMES, 'new', ends.dataPath))),
        ]);
        await stopMovers(true);
        return { digest, isWhole: isRead && isAlone };
      },
    });
  } finally {
    await stopMovers(false);
  }
}

/** The sizes in KiB of a server's data files, and of those written in the last minute, which a last pass copies again. */
export async function sizesIn({
  member,
  description,
}: Source): Promise<{ readonly all: number; readonly busy: number }> {
  const [all = Number.NaN, busy = Number.NaN] = (await member.text(shell([script], 'sizes', description.directory)))
    .split('\n')
    .map(Number);
  return { all, busy };
}

/**
 * How much longer a pass takes if it has `bytes` to copy, judging by the passes of a copy without clients. Its later
 * pass shows the fixed cost. A copy too small to have one is nearly all fixed cost, so its time is not scaled up.
 */
export function secondsToCopy(bytes: number, [first, idle]: readonly Pass[]): number {
  if (first === undefined) return 0;
  return (Math.max(0, first.seconds - (idle?.seconds ?? 0)) * bytes) / Math.max(first.bytes, SMALL_BYTES);
}

/** @throws OperationError if the data exceeds the new claim's request. The copy also measures the volume itself. */
export async function checkFits(source: Source, claim: PersistentVolumeClaim): Promise<void> {
  const { all } = await sizesIn(source);
  const why = whyTooFull(nameOf(source.claim), 1024 * all, quantityValue(requestOf(claim)));
  if (why !== undefined) refuse(`${why}. Give claim ${nameOf(claim)} more storage in the new manifests`);
}

export async function planRoute(
  run: MigrationRun,
  source: Source,
  claim: PersistentVolumeClaim,
): Promise<{ readonly route: Route; readonly risks: readonly string[] }> {
  const { context, options } = run;
  const { namespace } = options;
  const movers = new Movers(run, source.set, options, null);
  const isRoot = await movers.admit();
  const exclusive = await whyExclusive(context, source.claim);
  const name = nameOf(source.pod);
  const relocation = { member: name, claims: [claim], to: {}, isOffline: exclusive !== undefined };
  const quota = await whyReaderWaits(run, movers, { name, pod: source.pod }, relocation);
  const offline = exclusive
    ? `all data is copied while the database is down, because ${exclusive}`
    : quota && offlineRisk(quota);
  const policies = await context.client.list<KubeObject>({ ...NETWORK_POLICIES, namespace }).catch(unlessForbidden);
  const mover = { namespace, labels: { [MOVER_LABEL]: run.journal.state.token }, containers: [] };
  const isRelayed =
    context.transfer !== 'direct' && deniedConnection(policies?.items ?? [], mover, mover, undefined).length > 0;
  return { route: { isOffline: Boolean(offline), isRoot, isRelayed }, risks: offline ? [offline] : [] };
}
