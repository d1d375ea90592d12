import { PODS } from '../../../client/resources.ts';
import { type Context, contextOf, failedTo, type OperationContext, OperationError } from '../../base/context.ts';
import { AGENT_IMAGE, AGENT_START_MS } from '../../movers/mover.ts';
import { checkHelpers } from '../../workload/pods/lost.ts';
import { untilCleanedUp } from '../../workload/pods/wait.ts';
import { transfer } from '../../workload/transfer/transfer.ts';
import { Agent } from '../direct/launch.ts';
import type { Serve } from '../direct/served.ts';
import type { BackupChoice } from '../restore/find.ts';
import { type BackupStore, isClaimAddress } from '../stores/index.ts';
import { type ClaimPlace, claimAddress, claimPlaceOf } from './address.ts';
import { ClaimStore } from './claim-store.ts';
import { mountStore, type StoreOptions, type StorePod } from './mount.ts';
import { STORE_MOUNT } from './store-job.ts';

export type { StoreOptions };

/** The pods that mount one claim. Each starts when it is first needed. */
class Mounts {
  readonly pods: StorePod[] = [];
  readonly #context: Context;
  readonly #place: ClaimPlace;
  readonly #options: StoreOptions;
  #first: Promise<StorePod> | undefined;
  #second: Promise<StorePod> | undefined;

  constructor(context: Context, place: ClaimPlace, options: StoreOptions) {
    this.#context = context;
    this.#place = place;
    this.#options = options;
  }

  async #mount(changes: Partial<StoreOptions>): Promise<StorePod> {
    const pod = await mountStore(this.#context, this.#place, { ...this.#options, ...changes });
    this.pods.push(pod);
    return pod;
  }

  first(): Promise<StorePod> {
    this.#first ??= this.#mount({});
    return this.#first;
  }

  /** A second pod, in case the first one lacks Node.js. */
  forAgent(): Promise<StorePod> {
    const { moverImage = AGENT_IMAGE } = this.#options;
    this.#second ??= this.#mount({ moverImage, pendingTimeoutMs: 10_000, startTimeoutMs: AGENT_START_MS });
    return this.#second;
  }

  /** Deletes the pods, and waits until they are gone. */
  async release(): Promise<void> {
    this.#first = undefined;
    this.#second = undefined;
    const pods = this.pods.splice(0);
    await Promise.all(pods.map((pod) => pod.close()));
    for (const { place } of pods)
      await untilCleanedUp(this.#context, { ...PODS, namespace: place.namespace }, place.pod);
  }
}

function fileServers(context: Context, root: string, mounts: Mounts): Serve {
  const startIn = async (pod: StorePod) => ({
    address: await pod.address(),
    agent: await Agent.start(context, pod.place),
  });
  return async (paths, writes) => {
    const { agent, address } = await startIn(await mounts.first()).catch(async () => startIn(await mounts.forAgent()));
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
  const mounts = new Mounts(context, place, options);
  await mounts.first().catch(failedTo(context, `${address} cannot be opened`));
  const closed = new AbortController();
  // A cancelled operation still needs its store, to discard a draft or return to a safety copy.
  const lasting = (): Context => ({ ...context, signal: AbortSignal.any([closed.signal]) });
  try {
    return await work(
      new ClaimStore(
        address,
        root,
        async (command, streams) => transfer(lasting(), { ...(await mounts.first()).place, command }, streams),
        fileServers(lasting(), root, mounts),
        () => mounts.release(),
      ),
    );
  } catch (error) {
    return await checkHelpers(context, ...mounts.pods.map((pod) => pod.place))(error);
  } finally {
    closed.abort();
    await Promise.all(mounts.pods.map((pod) => pod.close()));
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
