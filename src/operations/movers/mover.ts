import type { Timer } from '../../base/clock.ts';
import { nameSuffix } from '../../base/random.ts';
import { PODS, SERVICE_ACCOUNTS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { backupAccountOf } from '../base/backup-schedule.ts';
import { OperationError, type TransferOptions } from '../base/context.ts';
import { IMAGES } from '../base/images.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import { isMissing } from '../base/reads.ts';
import { create, type Recorded } from '../custody/created.ts';
import { deleteOwn } from '../custody/effects.ts';
import { admittedWithin, exceedsQuota, onceQuotaAllows } from '../workload/pods/admit.ts';
import { checkHelpers, HelperLost } from '../workload/pods/lost.ts';
import { type Found, labelOfUsers, readLabel, withLabel } from '../workload/pods/selinux.ts';
import { addressOf, runs, untilGone, untilPod } from '../workload/pods/wait.ts';
import { containerAt, type Member } from '../workload/transfer/member.ts';
import { CommandFailed, type Secrets } from '../workload/transfer/transfer.ts';
import { ALIVE_FILE, MOVER, type MoverSpec, moverPods, SCRATCH } from './mover-pod.ts';

/** Debian with Node.js, for direct transfers. A pod that needs it is optional, so it gets less time to start. */
export const AGENT_IMAGE: string = IMAGES.node;
export const AGENT_START_MS = 120_000;
const START_MS = 60 * 60_000;
const HEARTBEAT_MS = 60_000;
export const PENDING_MS = 40_000;

export interface MoverOptions extends TransferOptions {
  /** How long a pod may take to start, including its image pull. Default: one hour. */
  readonly startTimeoutMs?: number | undefined;
  /** How long to wait for a pod that is stuck on scheduling, its image or a volume. Default: 40 s. */
  readonly pendingTimeoutMs?: number | undefined;
}

interface Settings extends MoverOptions {
  /** A member is down until these movers have run. */
  readonly isUrgent?: boolean;
}

/** Thrown if a mover pod was rejected or did not start. */
export class MoverUnavailable extends OperationError {}

export const isOfMover = (error: unknown): boolean =>
  error instanceof MoverUnavailable ||
  error instanceof HelperLost ||
  (error instanceof Error && isOfMover(error.cause));

/** A running mover pod. */
export interface Mover extends Member {
  /** Waits for the pod's IP address. */
  address(): Promise<string>;
  /** Deletes the pod. With `wait`, resolves only when the pod is gone and has released its volumes. */
  stop(wait?: boolean): Promise<void>;
}

/**
 * Returns the restic repository's credentials as environment variables. They are sent on each command's stdin, so no
 * Kubernetes object or command line contains them. Each command gets new temporary keys.
 */
export async function secretsOf(access: MoverAccess | null): Promise<Secrets> {
  if (access === null) return {};
  const files = Object.entries(access.renewFiles?.() ?? access.files).map(([name, content]) => [
    `PERDURE_FILE_${name}`,
    content,
  ]);
  return {
    ...access.variables,
    ...(await access.renew?.()),
    ...Object.fromEntries(files),
    PERDURE_FILES: Object.keys(access.files).join(' '),
  };
}

type Wanted = Pick<MoverSpec, 'mounts' | 'readOnly' | 'node' | 'within' | 'placesMember' | 'reader'>;

const lacksImage = ({ status }: Pod): boolean =>
  status.containerStatuses?.some(({ state }) => /Image/.test(state?.waiting?.reason ?? '')) ?? false;

/** Explains why a mover that is not root could not open a file. */
const withOwnershipAdvice = (error: unknown): unknown =>
  error instanceof CommandFailed && /permission denied/i.test(error.message)
    ? new CommandFailed(
        `${error.message}\nMovers may not run as root here, so they run as the workload's user. In its pod template, set securityContext.fsGroup, or set runAsUser to the owner of the files`,
      )
    : error;

/** Starts the mover pods of one operation on one workload. */
export class Movers {
  readonly #run: Recorded;
  readonly #set: StatefulSet;
  readonly #options: Settings;
  readonly #running = new Set<Mover>();
  #asRoot: boolean | undefined;
  #triesAgentImage = true;
  /** The settings with which the movers reach a restic repository. If null, the movers run tar. */
  readonly access: MoverAccess | null;

  constructor(run: Recorded, set: StatefulSet, options: Settings, access: MoverAccess | null) {
    this.#run = run;
    this.#set = set;
    this.#options = options;
    this.access = access;
  }

  /**
   * Returns the workload from which the mover pods inherit their settings. During a restore, the workload's
   * ServiceAccount may not exist yet, in which case the result omits `serviceAccountName`. A mover that takes
   * its credentials from the cloud gets the backup's account, so that the database needs no access to its own backups.
   */
  async #workload(): Promise<StatefulSet> {
    const { metadata, spec } = this.#set;
    const { serviceAccountName: account, ...pod } = spec.template.spec;
    const accounts = { ...SERVICE_ACCOUNTS, namespace: metadata.namespace ?? '' };
    const isAbsent = (name: string): Promise<boolean> =>
      this.#run.context.client.get(accounts, name).then(() => false, isMissing);
    const withPod = (own: typeof spec.template.spec): StatefulSet => ({
      ...this.#set,
      spec: { ...spec, template: { ...spec.template, spec: own } },
    });
    if (this.access?.identity === undefined) return account && (await isAbsent(account)) ? withPod(pod) : this.#set;
    const { account: name = backupAccountOf(metadata.name ?? '') } = this.access.identity;
    const own = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name } };
    if (await isAbsent(name)) await create(this.#run, accounts, own);
    return withPod({ ...pod, serviceAccountName: name });
  }

  /** @throws MoverUnavailable */
  async #pod(
    wanted: Omit<MoverSpec, 'set' | 'name' | 'token' | 'image'>,
    label: Found = 'none',
    image = this.access?.image ?? this.#options.moverImage ?? IMAGES[this.access === null ? 'tar' : 'restic'],
    isSmallest = false,
  ): Promise<KubeObject> {
    const { context, journal } = this.#run;
    const set = await this.#workload();
    // The name ends in a letter, so that the random suffix is never mistaken for a StatefulSet member's ordinal.
    const name = `${set.metadata.name}-${nameSuffix(context.random, 5)}-mover`;
    const variants = moverPods({
      ...wanted,
      set,
      name,
      image,
      reachesStore: this.access !== null,
      token: journal.state.token,
    }).map((each) => withLabel(each, label));
    if (isSmallest) variants.reverse();
    const { pendingTimeoutMs = PENDING_MS, isUrgent } = this.#options;
    return admittedWithin(context, set, variants, pendingTimeoutMs, isUrgent).catch((error: Error) => {
      context.signal.throwIfAborted();
      throw new MoverUnavailable(`a mover pod was rejected: ${error.message}`);
    });
  }

  /**
   * Returns true if the cluster admits mover pods that run as root, and false if they must run as another user.
   * @throws MoverUnavailable if the cluster admits neither kind
   */
  async admit(): Promise<boolean> {
    const tryAs = (asRoot: boolean): Promise<boolean> =>
      this.#pod({ asRoot, mounts: [], readOnly: true }).then(() => asRoot);
    this.#asRoot ??= await tryAs(true).catch((error: Error) => {
      // Admission checks quotas last, so a quota error means that running as root was accepted. Retrying as a non-root
      // user would not help.
      if (exceedsQuota(error)) throw error;
      return tryAs(false);
    });
    return this.#asRoot;
  }

  /**
   * Returns the least that two movers at once would take: the pod that starts first, and the smallest that is admitted.
   * Both have the defaults of admission.
   * @throws MoverUnavailable
   */
  async pair(): Promise<readonly KubeObject[]> {
    const wanted = { asRoot: await this.admit(), mounts: [], readOnly: true };
    const pods = { ...PODS, namespace: this.#set.metadata.namespace ?? '' };
    const both = [await this.#pod(wanted), await this.#pod(wanted, 'none', undefined, true)];
    const { context } = this.#run;
    const { pendingTimeoutMs: patienceMs = PENDING_MS, isUrgent } = this.#options;
    return onceQuotaAllows(context, pods.namespace, { patienceMs, isUrgent }, () =>
      Promise.all(both.map((pod) => context.client.create<KubeObject>(pods, pod, { dryRun: true }))),
    );
  }

  /**
   * Returns the SELinux label with which a mover leaves these claims readable for the pods that use them.
   * @throws MoverUnavailable if there may be such a label, and it cannot be read
   */
  async #labelFor(mounts: MoverSpec['mounts']): Promise<Found> {
    const { context } = this.#run;
    const { namespace = '' } = this.#set.metadata;
    const { label, user } = await labelOfUsers(
      context,
      namespace,
      mounts.map(({ claim }) => claim),
    );
    if (user === undefined) return label;
    // The user's image may lack a shell. A mover without claims shows whether its node labels containers at all.
    const probe = await this.start({ mounts: [], readOnly: true, node: user.spec.nodeName });
    const onNode = await readLabel(context, { namespace, pod: probe.name, container: MOVER }).finally(() =>
      probe.stop(true),
    );
    if (onNode === 'none') return onNode;
    throw new MoverUnavailable(
      `the SELinux level of pod ${user.metadata.name} cannot be read, so a mover could lock it out of its volumes. Set securityContext.seLinuxOptions.level in its pod template`,
    );
  }

  /** Returns the pod's name once it runs. With `isOptional`, a pod whose image is missing is deleted instead. */
  async #create(pod: KubeObject, isOptional: boolean): Promise<string | undefined> {
    const { context } = this.#run;
    const [namespace, name] = [this.#set.metadata.namespace ?? '', pod.metadata.name ?? ''];
    const pods = { ...PODS, namespace };
    const { pendingTimeoutMs: patienceMs = PENDING_MS, startTimeoutMs = START_MS, isUrgent } = this.#options;
    let isRunning = false;
    const holds = (found: Pod): boolean => {
      isRunning = (pod as unknown as Pod).spec.containers.every((each) => runs(each.name)(found));
      return isRunning || (isOptional && lacksImage(found));
    };
    try {
      await create(this.#run, pods, pod, { patienceMs, isUrgent });
      await untilPod(context, {
        namespace,
        name,
        isHelper: true,
        withinMs: Math.max(startTimeoutMs, patienceMs),
        patienceMs,
        holds,
      });
    } catch (error) {
      context.signal.throwIfAborted();
      if (error instanceof HelperLost) throw error;
      const hint = `The mover's image is ${pod.spec.containers[0].image}; ${this.access?.image ? "PERDURE_RESTIC_IMAGE or a schedule's resticImage" : '--mover-image'} chooses another.`;
      throw new MoverUnavailable(`${(error as Error).message}\n${hint}`);
    }
    if (isRunning) return name;
    await deleteOwn(context, pods, name);
    await untilGone(context, pods, name);
    return undefined;
  }

  async #started(wanted: Wanted, isDirect: boolean): Promise<string> {
    const [spec, label] = [{ ...wanted, asRoot: await this.admit() }, await this.#labelFor(wanted.mounts)];
    if (isDirect && this.#triesAgentImage && this.#options.moverImage === undefined) {
      // Admission may reject this image, and accept the usual one.
      const pod = await this.#pod(spec, label, AGENT_IMAGE).catch(() => undefined);
      const name = pod && (await this.#create(pod, true));
      if (name !== undefined) return name;
      this.#triesAgentImage = false;
    }
    return (await this.#create(await this.#pod(spec, label), false))!;
  }

  /**
   * With `isDirect`, the mover gets an image that can transfer data directly, if the cluster can run that.
   * @throws MoverUnavailable
   */
  async start({ isDirect = false, ...wanted }: Wanted & { readonly isDirect?: boolean }): Promise<Mover> {
    const { context } = this.#run;
    const { client, clock } = context;
    const [namespace, name] = [this.#set.metadata.namespace ?? '', await this.#started(wanted, isDirect)];
    const pods = { ...PODS, namespace };
    const place = { namespace, pod: name, container: MOVER };
    let heartbeat: Timer;
    const beat = (): void => {
      heartbeat = clock.setTimer(HEARTBEAT_MS, () => {
        // The next heartbeat tries again.
        client.exec({ ...place, command: ['touch', ALIVE_FILE] }).catch(() => {});
        beat();
      });
    };
    beat();
    const mover: Mover = {
      ...containerAt(
        context,
        place,
        async (command) => ({ command, secrets: await secretsOf(this.access) }),
        (error) => checkHelpers(context, place)(this.#asRoot ? error : withOwnershipAdvice(error)),
      ),
      scratch: SCRATCH,
      address: () => addressOf(context, namespace, name),
      stop: async (wait = false) => {
        heartbeat.cancel();
        this.#running.delete(mover);
        await deleteOwn(context, pods, name);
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

export interface MoverAccess {
  readonly variables: Readonly<Record<string, string>>;
  /** File contents, keyed by the environment variable that must point to the file. */
  readonly files: Readonly<Record<string, string>>;
  /** Fetches new values for the variables that may expire. */
  readonly renew?: () => Promise<Readonly<Record<string, string>>>;
  /** Reads the files again, because the platform replaces a token before it expires. */
  readonly renewFiles?: () => Readonly<Record<string, string>>;
  /** The image with restic. It takes precedence over `moverImage`. */
  readonly image?: string;
  /** Set if restic asks the cloud for the identity of its pod. Default account: the one that `protect` creates. */
  readonly identity?: { readonly account: string | undefined };
}
