import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { ContainerState, Sandbox } from '../runtimes/runtime.ts';
import { podStatus } from '../status/pod-status.ts';
import { adoptContainers, recallContainers, reinitialize } from './adopt.ts';
import { Alarm } from './alarm.ts';
import { carryOut } from './carry-out.ts';
import { type ContainerRecord, isRunning } from './container-record.ts';
import { Deadline } from './deadline.ts';
import { deletionGraceOf, dueOf, graceOf } from './due.ts';
import { haltContainers, hurry, tearDown } from './ending.ts';
import { containerExited } from './exits.ts';
import type { PodHost } from './host.ts';
import { planPod } from './plan.ts';
import type { PodState, ResizeState, Stage } from './pod-state.ts';
import { Preparation } from './preparation.ts';
import { resizeContainers } from './resize.ts';
import { syncContainers } from './sync-records.ts';
import type { PodVerdict } from './verdict.ts';
import { probeAnswered } from './watch-container.ts';

/**
 * Manages the lifecycle of one pod on this node. The worker is level-triggered: `kick` inspects the state and starts
 * whatever task is due, and every task calls `kick` again when it ends. Two instances of a container never run at once.
 * The lifecycle steps are in the neighboring modules: preparation, run-container, exits, stop-containers and ending.
 */
export class PodWorker implements PodState {
  readonly uid: string;
  readonly key: string;
  pod: KubeObject;
  init: ContainerRecord[] = [];
  apps: ContainerRecord[] = [];
  ephemeral: ContainerRecord[] = [];
  stage: Stage = 'held';
  verdict: PodVerdict | null = null;
  /** Whether the pod has been removed from the API. */
  gone = false;
  /** Whether the containers are stopped and the sandbox and volumes are released. */
  cleaned = false;
  resize: ResizeState | null = null;
  /** Whether a resize is in progress. */
  resizing = false;
  /** Counts all pauses so far. A probe uses the count to tell whether the pod was paused while the probe ran. */
  holds = 0;
  /** How many pauses are in effect now. */
  #held = 0;
  /** Whether all containers are being stopped for a restart. Nothing is started meanwhile. */
  restartingAll = false;
  quiet = false;
  /** The runtime's pending container start, if any. */
  launching: Promise<ContainerState> | null = null;
  readonly startTime: number;
  readonly #host: PodHost;
  readonly #alarm: Alarm;
  readonly #preparation: Preparation;
  /** The deadline of a deletion or eviction, or null if none was requested. */
  #deadline: Deadline | null = null;
  /** How many `halt` calls are in progress. */
  #halts = 0;
  /** Whether the pod must resume when the last `halt` call finishes. */
  #goesOn = false;

  constructor(host: PodHost, pod: KubeObject) {
    this.#host = host;
    this.pod = pod;
    this.uid = pod.metadata.uid ?? '';
    this.key = `${pod.metadata.namespace}/${pod.metadata.name}`;
    this.startTime = pod.status?.startTime === undefined ? host.clock.now() : parseTime(pod.status.startTime);
    this.#alarm = new Alarm(host.clock, () => this.kick());
    this.#preparation = new Preparation(host, this, this.#alarm);
    syncContainers(this.#host, this);
  }

  /** Whether the pod has been allowed to run (see `release`), or has running containers. */
  get started(): boolean {
    return this.stage !== 'held' || this.records.some(isRunning);
  }

  get held(): boolean {
    return this.#held > 0;
  }

  /**
   * Marks the pod's processes as paused: no container is started, and probe results are ignored. Returns a function
   * that ends the pause.
   */
  hold(): () => void {
    this.holds++;
    this.#held++;
    return () => {
      this.#held--;
      this.kick();
    };
  }

  /**
   * Whether the node stopped the pod's containers without terminating the pod (see `halt`). The containers may be
   * restarted later.
   */
  get halted(): boolean {
    return this.stage === 'halted';
  }

  get podIPs(): readonly string[] {
    return this.pod.spec.hostNetwork === true ? this.#host.hostIPs() : this.#preparation.ips;
  }

  get records(): readonly ContainerRecord[] {
    return this.init.length === 0 && this.ephemeral.length === 0
      ? this.apps
      : [...this.init, ...this.apps, ...this.ephemeral];
  }

  record(name: string): ContainerRecord | undefined {
    return this.records.find((record) => record.name === name);
  }

  /** Lets the pod run. Call it once the pod is admitted and no earlier pod of its name is left on the node. */
  release(): void {
    if (this.stage !== 'held') return;
    this.stage = 'running';
    this.kick();
  }

  /** Rejects the pod, which fails without having run. */
  refuse(verdict: PodVerdict): void {
    this.verdict = verdict;
    this.init = [];
    this.apps = [];
    this.stage = 'ended';
    this.cleaned = true;
    this.#host.changed(this);
  }

  /** Terminates the pod on the node's initiative (active deadline, eviction). It ends as Failed. */
  evict(verdict: PodVerdict, graceMs: number): void {
    if (this.stage === 'ended' || this.verdict !== null) return;
    this.verdict = verdict;
    this.#end(graceMs);
  }

  /** Adopts the sandbox and containers that a restarted agent found in the runtime. */
  adopt(sandbox: Sandbox | null, states: readonly ContainerState[]): void {
    this.#preparation.adopt(sandbox);
    adoptContainers(this.#host, this, states);
    if (sandbox === null) reinitialize(this);
  }

  /** Restores container history from the pod status, for a pod that the runtime may have lost in a power failure. */
  recall(): void {
    recallContainers(this.#host, this);
  }

  update(pod: KubeObject): void {
    const previous = this.pod;
    this.pod = pod;
    if (previous.spec !== pod.spec) syncContainers(this.#host, this);
    const { labels, annotations } = previous.metadata;
    if (annotations !== pod.metadata.annotations) this.#host.runtime.podChanged?.(pod);
    if (annotations !== pod.metadata.annotations || labels !== pod.metadata.labels)
      this.#host.volumes.podChanged?.(pod);
    if (pod.metadata.deletionTimestamp !== undefined) {
      const grace = deletionGraceOf(pod);
      if (this.#deadline === null) this.#end(grace);
      else this.#deadline.shorten(parseTime(pod.metadata.deletionTimestamp));
    }
    this.kick();
  }

  /** Handles the pod's removal from the API, whether graceful or forced. */
  removed(): void {
    this.gone = true;
    if (this.cleaned) this.#host.forget(this);
    else if (this.stage !== 'ending') this.#end(deletionGraceOf(this.pod));
  }

  /** At most this long until the containers of a terminating pod get SIGKILL. */
  get graceLeftMs(): number {
    return this.#deadline?.left ?? this.graceMs();
  }

  /** Handles a container exit from the runtime (see `containerExited`). */
  exited(state: ContainerState): Promise<void> | null {
    return containerExited(this.#host, this, state);
  }

  /** Called when the result of `Runtime.pushedProbe` may have changed for the named container. */
  probeChanged(name: string): void {
    const record = this.record(name);
    if (record !== undefined) probeAnswered(this.#host, this, record);
  }

  /** Retries at once, because an object that the pod was waiting for may now exist. */
  retryNow(): void {
    this.#preparation.retryNow();
    for (const record of this.records) record.retryAt = 0;
    this.kick();
  }

  status(): Record<string, unknown> {
    return podStatus({
      pod: this.pod,
      init: this.init,
      apps: this.apps,
      ephemeral: this.ephemeral,
      sandboxReady: this.#preparation.sandboxReady,
      podIPs: this.podIPs,
      hostIPs: this.#host.hostIPs(),
      ended: this.stage === 'ended' && this.cleaned && this.#deadline !== null,
      verdict: this.verdict,
      resize: this.resize,
      restartingAll: this.restartingAll,
      now: this.#host.clock.now(),
    });
  }

  /** Reconciles the pod: starts whatever is due. */
  kick(): void {
    if (this.stage === 'running') this.#advance();
    this.#host.changed(this);
  }

  #advance(): void {
    const now = this.#host.clock.now();
    const due = dueOf(this.pod, this.startTime, now);
    if (due.kind === 'end') {
      this.#end(due.graceMs);
      return;
    }
    if (due.kind === 'overdue') {
      const message = 'Pod was active on the node longer than the specified deadline';
      this.#host.event(this.pod, 'Normal', 'DeadlineExceeded', message);
      this.evict({ reason: 'DeadlineExceeded', message }, this.graceMs());
      return;
    }
    if (due.until !== null) this.#alarm.atLatest(due.until);
    if (!this.#preparation.advance() || this.held || this.restartingAll) return;
    resizeContainers(this.#host, this);
    const plan = planPod({
      init: this.init,
      apps: this.apps,
      ephemeral: this.ephemeral,
      restartPolicy: this.pod.spec.restartPolicy ?? 'Always',
      now,
    });
    if (carryOut(this.#host, this, plan, (at) => this.#alarm.atLatest(at))) this.#end(this.graceMs());
  }

  /** The spec's termination grace period, in milliseconds. */
  graceMs(): number {
    return graceOf(this.pod);
  }

  #end(graceMs: number): void {
    const until = this.#host.clock.now() + graceMs;
    if (this.stage === 'ending' || this.stage === 'ended') {
      this.#deadline?.shorten(until);
      return;
    }
    const ordered = this.pod.metadata.deletionTimestamp !== undefined || this.gone || this.verdict !== null;
    this.stage = 'ending';
    this.#alarm.cancel();
    const deadline = new Deadline(this.#host.clock, until);
    if (ordered) this.#deadline = deadline;
    this.#host.stuck(this, false);
    void this.#tearDown(deadline);
  }

  async #tearDown(deadline: Deadline): Promise<void> {
    await tearDown(this.#host, this, this.#preparation, deadline);
    this.cleaned = true;
    this.stage = 'ended';
    if (this.gone) this.#host.forget(this);
    else this.#host.changed(this);
  }

  /**
   * Stops the containers and releases the pod's network when the node stops. The containers get their grace period or
   * `longestMs`, whichever is shorter. The pod is kept, so that the next agent can restart its containers.
   */
  async halt(longestMs: number): Promise<void> {
    this.#alarm.cancel();
    if (this.stage === 'ending') {
      this.#deadline?.shorten(this.#host.clock.now() + longestMs);
      await hurry(this.#host, this, longestMs);
    } else if (this.stage !== 'ended') {
      this.stage = 'halted';
      this.#goesOn = false;
      this.#halts++;
      await haltContainers(this.#host, this, this.#preparation, Math.min(longestMs, this.graceMs()));
      this.#halts--;
      if (this.#goesOn) this.resume();
    }
  }

  /**
   * Undoes a halt, so that containers restart according to their restart policy. If a halt is still in progress, it
   * would stop the newly started containers, so the pod resumes only once that halt has finished.
   */
  resume(): void {
    if (this.stage !== 'halted') return;
    this.#goesOn = this.#halts > 0;
    if (this.#goesOn) return;
    this.stage = 'running';
    this.kick();
  }

  /** Stops timers and probes when the agent stops. Containers keep running. */
  detach(): void {
    this.#alarm.cancel();
    for (const record of this.records) record.probes?.stop();
  }
}
