import { type Context, contextOf, failedTo, type OperationContext, OperationError } from '../../base/context.ts';
import { Agent } from '../direct/launch.ts';
import type { Serve } from '../direct/served.ts';
import { checkHelpers } from '../pods/lost.ts';
import type { BackupChoice } from '../restore/find.ts';
import { type BackupStore, isClaimAddress } from '../stores/index.ts';
import { transfer } from '../transfer/transfer.ts';
import { AGENT_IMAGE, AGENT_START_MS } from '../volumes/mover.ts';
import { type ClaimPlace, claimAddress, claimPlaceOf } from './address.ts';
import { ClaimStore } from './claim-store.ts';
import { mountStore, type StoreOptions, type StorePod } from './mount.ts';
import { STORE_MOUNT } from './store-job.ts';

export type { StoreOptions };

/** The store's own pod may lack Node.js. A second one then mounts the claim, from the first transfer on. */
function fileServers(context: Context, root: string, first: StorePod, mountAgain: () => Promise<StorePod>): Serve {
  let second: Promise<StorePod> | undefined;
  const startIn = async (pod: StorePod) => ({
    address: await pod.address(),
    agent: await Agent.start(context, pod.place),
  });
  return async (paths, writes) => {
    const { agent, address } = await startIn(first).catch(async () => {
      second ??= mountAgain();
      return startIn(await second);
    });
    const listening = await agent.call('serve', { paths: paths.map((path) => `${root}/${path}`), writes });
    return { ...listening, address, close: () => agent.stop() };
  };
}

async function withClaim<T>(
  place: ClaimPlace,
  options: StoreOptions,
  context: Context,
  work: (store: BackupStore) => Promise<T>,
): Promise<T> {
  const [address, root] = [claimAddress(place), [STORE_MOUNT, ...place.path].join('/')];
  context.report({ kind: 'step', step: 'open-store', description: `mount claim ${place.claim} in a pod` });
  const first = await mountStore(context, place, options).catch(failedTo(context, `${address} cannot be opened`));
  const [pods, closed] = [[first], new AbortController()];
  // A cancelled operation still needs its store, to discard a draft or return to a safety copy.
  const lasting = (): Context => ({ ...context, signal: AbortSignal.any([closed.signal]) });
  const serve = fileServers(lasting(), root, first, async () => {
    const waits = { pendingTimeoutMs: 10_000, startTimeoutMs: AGENT_START_MS };
    pods.push(
      await mountStore(context, place, { ...options, ...waits, moverImage: options.moverImage ?? AGENT_IMAGE }),
    );
    return pods.at(-1)!;
  });
  try {
    return await work(
      new ClaimStore(
        address,
        root,
        (command, streams) => transfer(lasting(), { ...first.place, command }, streams),
        serve,
      ),
    );
  } catch (error) {
    return await checkHelpers(context, ...pods.map((pod) => pod.place))(error);
  } finally {
    closed.abort();
    await Promise.all(pods.map((pod) => pod.close()));
  }
}

/**
 * Runs `work` with a store that every operation accepts. For `pvc:CLAIM[@NAMESPACE]`, a pod mounts the claim until
 * `work` ends. Any other address is passed on as it is.
 * @example await withStore('pvc:backups', { namespace: 'shop' }, { client }, listBackups);
 * @throws OperationError
 */
export async function withStore<T>(
  address: string,
  options: StoreOptions,
  given: OperationContext,
  work: (store: string | BackupStore) => Promise<T>,
): Promise<T> {
  if (!isClaimAddress(address)) return work(address);
  return withClaim(claimPlaceOf(address, options.namespace), options, contextOf(given), work);
}

/** Like `withStore`, for the address of a backup, such as `pvc:backups/db`. */
export async function withBackup<T>(
  address: string,
  options: StoreOptions,
  given: OperationContext,
  work: (backup: BackupChoice['backup']) => Promise<T>,
): Promise<T> {
  if (!isClaimAddress(address)) return work(address);
  const { path, ...claim } = claimPlaceOf(address, options.namespace);
  const name = path.at(-1);
  if (name === undefined) throw new OperationError(`${address} is a claim: name a backup in it`);
  return withClaim({ ...claim, path: path.slice(0, -1) }, options, contextOf(given), (store) => work({ store, name }));
}
