import type { Sandbox } from '../runtimes/runtime.ts';
import { VolumeError } from '../volumes/volume-manager.ts';
import type { Alarm } from './alarm.ts';
import type { PodHost } from './host.ts';
import type { PodState } from './pod-state.ts';

const RETRY_MS = 10_000;
const VOLUME_RETRY_MS = 500;
const VOLUME_RETRY_MAX_MS = 122_000;
const NO_IPS: readonly string[] = [];

/** Sets up what a pod needs before its containers start, first volumes and then the sandbox, and releases them at the end. */
export class Preparation {
  readonly #host: PodHost;
  readonly #worker: PodState;
  readonly #alarm: Alarm;
  #sandbox: Sandbox | null = null;
  #hadSandbox = false;
  /** Whether this agent took the pod over after a restart. If so, the previous agent may have set up its volumes. */
  #adopted = false;
  /** Pending while the sandbox is being created. */
  #creatingSandbox: Promise<void> | null = null;
  #volumes: 'none' | 'pending' | 'ready' = 'none';
  #volumeFailures = 0;
  #retryAt = 0;

  constructor(host: PodHost, worker: PodState, alarm: Alarm) {
    this.#host = host;
    this.#worker = worker;
    this.#alarm = alarm;
  }

  get sandboxReady(): boolean {
    return this.#sandbox !== null;
  }

  get ips(): readonly string[] {
    return this.#sandbox?.ips ?? NO_IPS;
  }

  /** Adopts the sandbox that a restarted agent found. */
  adopt(sandbox: Sandbox | null): void {
    this.#sandbox = sandbox;
    this.#hadSandbox = sandbox !== null;
    this.#adopted = true;
  }

  /** Cancels the retry delay. Call it when an API object that the pod was waiting for may have appeared. */
  retryNow(): void {
    this.#retryAt = 0;
  }

  /**
   * Returns true if the volumes and the sandbox are ready. Otherwise starts the next setup step. When that step
   * finishes, the worker reconciles the pod again.
   */
  advance(): boolean {
    const now = this.#host.clock.now();
    if (this.#retryAt > now) this.#alarm.atLatest(this.#retryAt);
    else if (this.#volumes !== 'ready') this.#prepareVolumes();
    if (this.#volumes !== 'ready') return false;
    if (this.#sandbox !== null) return true;
    if (this.#retryAt <= now && this.#creatingSandbox === null) {
      this.#creatingSandbox = this.#makeSandbox().then(() => {
        this.#creatingSandbox = null;
        this.#worker.kick();
      });
    }
    return false;
  }

  #prepareVolumes(): void {
    if (this.#volumes === 'pending') return;
    try {
      const work = this.#host.volumes.prepare(this.#worker.pod);
      if (work === null) {
        this.#volumesReady();
        return;
      }
      this.#volumes = 'pending';
      work.then(
        () => {
          this.#volumesReady();
          this.#worker.kick();
        },
        (error: unknown) => this.#volumesFailed(error),
      );
    } catch (error) {
      this.#volumesFailed(error);
    }
  }

  #volumesReady(): void {
    this.#volumes = 'ready';
    this.#volumeFailures = 0;
    this.#host.stuck(this.#worker, false);
  }

  #volumesFailed(error: unknown): void {
    this.#volumes = 'none';
    const message = error instanceof VolumeError ? error.eventMessage : (error as Error).message;
    this.#host.event(this.#worker.pod, 'Warning', 'FailedMount', message);
    this.#retryIn(Math.min(VOLUME_RETRY_MAX_MS, VOLUME_RETRY_MS * 2 ** this.#volumeFailures++), () =>
      this.#host.stuck(this.#worker, true),
    );
    this.#host.changed(this.#worker);
  }

  #retryIn(delayMs: number, before?: () => void): void {
    this.#retryAt = this.#host.clock.now() + delayMs;
    before?.();
    this.#alarm.atLatest(this.#retryAt);
  }

  async #makeSandbox(): Promise<void> {
    const { pod } = this.#worker;
    try {
      const sandbox = await this.#host.runtime.createSandbox(this.#host.sandboxSpec(pod));
      this.#hadSandbox = true;
      this.#sandbox = sandbox;
    } catch (error) {
      const message = `Failed to create pod sandbox: ${(error as Error).message}`;
      this.#host.event(pod, 'Warning', 'FailedCreatePodSandBox', message);
      this.#retryIn(RETRY_MS);
    }
  }

  /** Removes the sandbox, then the volumes. Call it after the containers have stopped. */
  async giveBack(): Promise<void> {
    const { runtime, volumes } = this.#host;
    const { uid, pod } = this.#worker;
    // Wait for any sandbox creation in progress, because the sandbox cannot be removed until it exists.
    await this.#creatingSandbox;
    if (this.#hadSandbox) await this.#retryUntilDone(() => runtime.removeSandbox(uid));
    this.#sandbox = null;
    if (this.#volumes !== 'none' || this.#hadSandbox || this.#adopted)
      await this.#retryUntilDone(() => volumes.teardown(pod));
  }

  /** Retries cleanup until it succeeds, because a pod must not be reported gone while its resources remain. */
  async #retryUntilDone(work: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        await work();
        return;
      } catch (error) {
        const message = `error killing pod: ${(error as Error).message}`;
        this.#host.event(this.#worker.pod, 'Warning', 'FailedKillPod', message);
        await new Promise<void>((resolve) => this.#host.clock.setTimer(RETRY_MS, resolve));
      }
    }
  }

  /** Releases the pod's network after `PodWorker.halt` has stopped its containers. Returns whether it did so. */
  async releaseSandbox(): Promise<boolean> {
    const { runtime } = this.#host;
    await this.#creatingSandbox;
    if (this.#sandbox === null || runtime.releaseSandbox === undefined || !this.#worker.halted) return false;
    await runtime.releaseSandbox(this.#worker.uid).catch(() => undefined);
    this.#sandbox = null;
    return true;
  }
}
