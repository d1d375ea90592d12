import { type Clock, sleep } from '../../base/clock.ts';
import type { ContainerSpec, ContainerState, Runtime } from '../../node/runtimes/runtime.ts';
import type { ContainerFact, Journal } from './journal.ts';

const REMOVAL_MS = 500;

/** Records actual container starts and exits on a node in the journal, across kubelet restarts. */
export class ContainerWatch {
  /** The instrumented runtime, to be used in place of the original. */
  readonly runtime: Runtime;
  readonly #node: string;
  readonly #journal: Journal;
  /**
   * The number of `startContainer` calls in progress. A container can exit before its call has returned. Such an exit
   * waits in `#early` until the start has been recorded.
   */
  #starting = 0;
  readonly #early = new Map<string, { readonly exitCode: number; readonly why: string }>();
  readonly #running = new Map<string, ContainerFact>();
  readonly #mounts = new Map<string, { readonly pod: string; readonly claims: readonly string[] }>();

  constructor(node: string, runtime: Runtime, journal: Journal, clock: Clock) {
    this.#node = node;
    this.#journal = journal;
    const seen = (state: ContainerState, why: string): void => this.#exited(state.id, state.exitCode ?? 0, why);
    const methods: Partial<Runtime> = {
      start: (onExit, onProbe) =>
        runtime.start((state) => {
          seen(state, state.reason ?? '');
          onExit(state);
        }, onProbe),
      createSandbox: async (spec) => {
        const sandbox = await runtime.createSandbox(spec);
        this.#pods.set(spec.uid, { namespace: spec.namespace, name: spec.name, pod: spec.pod });
        return sandbox;
      },
      startContainer: async (spec) => {
        this.#starting++;
        try {
          const state = await runtime.startContainer(spec);
          this.#started(spec, state);
          return state;
        } finally {
          if (--this.#starting === 0) this.#early.clear();
        }
      },
      stopContainer: async (id, graceMs) => {
        const state = await runtime.stopContainer(id, graceMs);
        seen(state, state.reason ?? '');
        return state;
      },
      // Ignore `close`. A kubelet that fails to register closes its runtime and restarts, but the simulated node and
      // its watchdog must keep running.
      close: async () => {},
      removeSandbox: async (uid) => {
        // If the pod still has running containers, simulate the time that they take to exit.
        if ([...this.#running.values()].some((fact) => fact.podUid === uid)) await sleep(clock, REMOVAL_MS);
        await runtime.removeSandbox(uid);
        for (const fact of [...this.#running.values()]) if (fact.podUid === uid) this.#exited(fact.id, 137, 'removed');
        // An unmount is normally recorded when the pod's volumes are torn down. A restarted kubelet removes a deleted
        // pod's sandbox without that teardown, so record the unmount here too.
        this.unmounted(uid);
        this.#pods.delete(uid);
      },
    };
    this.runtime = new Proxy(runtime, {
      get(target, property) {
        const own = (methods as Record<string | symbol, unknown>)[property];
        if (own !== undefined) return own;
        const value = Reflect.get(target, property, target) as unknown;
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
  }

  // biome-ignore lint/suspicious/noExplicitAny: pods as stored
  readonly #pods = new Map<string, { namespace: string; name: string; pod: any }>();

  /**
   * Records that a pod (`namespace/name`) has mounted these PVCs. `volumes` names the PVs that the node believes the
   * PVCs are bound to.
   */
  mounted(podUid: string, pod: string, claims: readonly string[], volumes: readonly string[]): void {
    if (this.#mounts.has(podUid)) return;
    this.#mounts.set(podUid, { pod, claims });
    if (claims.length > 0) this.#journal.add({ kind: 'mounted', node: this.#node, podUid, pod, claims, volumes });
  }

  unmounted(podUid: string): void {
    const mount = this.#mounts.get(podUid);
    if (mount === undefined) return;
    this.#mounts.delete(podUid);
    const { pod, claims } = mount;
    if (claims.length > 0) this.#journal.add({ kind: 'unmounted', node: this.#node, podUid, pod, claims });
  }

  /** Called when the kubelet dies. Forgets the mounts of pods that have no sandbox yet. */
  agentGone(): void {
    for (const podUid of [...this.#mounts.keys()]) if (!this.#pods.has(podUid)) this.unmounted(podUid);
  }

  /**
   * Picks one running container, using `turn` as an index that wraps around. Returns its ID, or null if none is
   * running.
   */
  nth(turn: number): string | null {
    const ids = [...this.#running.keys()];
    return ids[turn % ids.length] ?? null;
  }

  /** Called on power loss. Records that all containers have exited and all volumes are unmounted. */
  lost(): void {
    for (const id of [...this.#running.keys()]) this.#exited(id, 255, 'power lost');
    for (const podUid of [...this.#mounts.keys()]) this.unmounted(podUid);
  }

  #started(spec: ContainerSpec, state: ContainerState): void {
    if (state.phase !== 'running' || this.#running.has(state.id)) return;
    const pod = this.#pods.get(spec.podUid);
    const fact: ContainerFact = {
      node: this.#node,
      podUid: spec.podUid,
      namespace: pod?.namespace ?? '',
      pod: pod?.name ?? '',
      container: spec.name,
      id: state.id,
      init: (pod?.pod.spec.initContainers ?? []).some((container: { name: string }) => container.name === spec.name),
      attempt: spec.attempt,
      claims: this.#mounts.get(spec.podUid)?.claims ?? [],
    };
    this.#running.set(state.id, fact);
    this.#journal.add({ kind: 'started', container: fact });
    const early = this.#early.get(state.id);
    if (early !== undefined) this.#exited(state.id, early.exitCode, early.why);
  }

  #exited(id: string, exitCode: number, why: string): void {
    const fact = this.#running.get(id);
    if (fact === undefined) {
      if (this.#starting > 0) this.#early.set(id, { exitCode, why });
      return;
    }
    this.#running.delete(id);
    this.#journal.add({ kind: 'exited', container: fact, exitCode, why });
  }
}
