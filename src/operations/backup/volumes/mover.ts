import type { Timer } from '../../../base/clock.ts';
import { nameSuffix } from '../../../base/random.ts';
import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { create, type Recorded } from '../created.ts';
import { nullIfMissing } from '../manifests.ts';
import { untilGone, untilPod } from '../pods/wait.ts';
import type { MoverAccess } from '../stores/store.ts';
import { containerAt, type Member } from '../transfer/member.ts';
import type { Secrets } from '../transfer/transfer.ts';
import { ALIVE_FILE, MOVER, type MoverSpec, moverPod } from './mover-pod.ts';

const IMAGES = { tar: 'debian:12-slim', restic: 'restic/restic:0.18.1' };
const START_MS = 60 * 60_000;
const HEARTBEAT_MS = 60_000;
export const PENDING_MS = 40_000;

export interface MoverOptions {
  /** Needs `sh`, and GNU tar or restic. Default: `debian:12-slim`, or `restic/restic` for a repository that pods reach. */
  readonly moverImage?: string | undefined;
  /** How long a pod may be unschedulable, or lack its image or volume. Default: 40 s. */
  readonly pendingTimeoutMs?: number | undefined;
}

/** A mover pod was rejected, or did not start. */
export class MoverUnavailable extends OperationError {}

/** A running mover pod. */
export interface Mover extends Member {
  /** `wait`: until it has released its volumes. */
  stop(wait?: boolean): Promise<void>;
}

/** They travel on the stdin of each command, so they are in no object and on no command line. */
function secretsOf(access: MoverAccess | null): Secrets {
  if (access === null) return {};
  const files = Object.entries(access.files).map(([name, content]) => [`PERDURE_FILE_${name}`, content]);
  return { ...access.variables, ...Object.fromEntries(files), PERDURE_FILES: Object.keys(access.files).join(' ') };
}

/** Starts the mover pods of one operation on one workload. */
export class Movers {
  readonly #run: Recorded;
  readonly #set: StatefulSet;
  readonly #options: MoverOptions;
  readonly #running = new Set<Mover>();
  #asRoot: boolean | undefined;
  /** Null: the movers run tar. */
  readonly access: MoverAccess | null;

  constructor(run: Recorded, set: StatefulSet, options: MoverOptions, access: MoverAccess | null) {
    this.#run = run;
    this.#set = set;
    this.#options = options;
    this.access = access;
  }

  #pod(wanted: Omit<MoverSpec, 'set' | 'name' | 'token' | 'image'>): KubeObject {
    const { context, journal } = this.#run;
    // It ends in a letter, so that nothing takes it for a member.
    const name = `${this.#set.metadata.name}-${nameSuffix(context.random, 5)}-mover`;
    const image = this.#options.moverImage ?? IMAGES[this.access === null ? 'tar' : 'restic'];
    return moverPod({ ...wanted, set: this.#set, name, image, token: journal.state.token });
  }

  /** Whether a mover is admitted as root. @throws MoverUnavailable if it is not admitted at all */
  async admit(): Promise<boolean> {
    const pods = { ...PODS, namespace: this.#set.metadata.namespace ?? '' };
    const tryAs = (asRoot: boolean): Promise<boolean> =>
      this.#run.context.client
        .create(pods, this.#pod({ asRoot, mounts: [], readOnly: true }), { dryRun: true })
        .then(() => asRoot);
    this.#asRoot ??= await tryAs(true)
      .catch(() => tryAs(false))
      .catch((error: Error) => {
        throw new MoverUnavailable(`a mover pod was rejected: ${error.message}`);
      });
    return this.#asRoot;
  }

  /** @throws MoverUnavailable */
  async start(wanted: Pick<MoverSpec, 'mounts' | 'readOnly' | 'node' | 'placesMember'>): Promise<Mover> {
    const { context } = this.#run;
    const { client, clock } = context;
    const pod = this.#pod({ ...wanted, asRoot: await this.admit() });
    const [namespace, name] = [this.#set.metadata.namespace ?? '', pod.metadata.name ?? ''];
    const pods = { ...PODS, namespace };
    const { pendingTimeoutMs: patienceMs = PENDING_MS } = this.#options;
    try {
      await create(this.#run, pods, pod);
      await untilPod(context, {
        ...{ namespace, name, withinMs: START_MS, patienceMs },
        holds: ({ status }) => status.containerStatuses?.some(({ state }) => state?.running !== undefined) ?? false,
      });
    } catch (error) {
      context.signal.throwIfAborted();
      const hint = `The mover's image is ${pod.spec.containers[0].image}; --mover-image chooses another.`;
      throw new MoverUnavailable(`${(error as Error).message}\n${hint}`);
    }
    const place = { namespace, pod: name, container: MOVER };
    let heartbeat: Timer;
    const beat = (): void => {
      heartbeat = clock.setTimer(HEARTBEAT_MS, () => {
        client.exec({ ...place, command: ['touch', ALIVE_FILE] }).catch(() => {});
        beat();
      });
    };
    beat();
    const mover: Mover = {
      ...containerAt(context, place, async (command) => ({ command, secrets: secretsOf(this.access) })),
      stop: async (wait = false) => {
        heartbeat.cancel();
        this.#running.delete(mover);
        await client.delete(pods, name).catch(nullIfMissing);
        if (wait) await untilGone(context, pods, name);
      },
    };
    this.#running.add(mover);
    return mover;
  }

  async stopAll(wait = false): Promise<void> {
    await Promise.all([...this.#running].map((mover) => mover.stop(wait)));
  }
}
