import { failureOf, NODE_FAILURE, type NodeFailure } from '../api/shared/node-failure.ts';
import type { EventRecorder } from '../client/events.ts';
import type { InformerFactory } from '../client/informer-factory.ts';
import { NODES } from '../client/resources.ts';
import type { AgentManager } from '../node/agent-manager.ts';
import type { KubeObject } from '../schema/object.ts';

interface NodeFailuresOptions {
  readonly manager: AgentManager;
  readonly informers: InformerFactory;
  readonly recorder: EventRecorder;
  /** Starts the agent of a built-in node. Resolves once the node is registered. */
  readonly launch: (name: string) => Promise<unknown>;
  /** Replaces `manager.powerOff` for real nodes. Resolves with a message to record in a Node event. */
  readonly cutPower?: (name: string) => Promise<string>;
  readonly onError: (node: string, error: unknown) => void;
}

type State = 'on' | NodeFailure;

const MESSAGES: Readonly<Record<State, string>> = {
  'power-off': 'the node is powered off',
  'cut-off': 'the node cannot reach the API server; its pods keep running',
  on: 'the node is powered on and connected to the API server',
};

/**
 * Simulates failures of the built-in nodes, as requested by the Node annotation `perdure.dev/failure`. Deleting the
 * Node object does not end a failure. The node stays down until a Node of that name exists without the annotation.
 */
export class NodeFailures {
  readonly #o: NodeFailuresOptions;
  readonly #states = new Map<string, State>();
  readonly #busy = new Set<string>();
  /** The nodes of each active partition. */
  readonly #partitions = new Set<readonly string[]>();
  readonly #unlisten: () => void;

  constructor(options: NodeFailuresOptions) {
    this.#o = options;
    const onNode = (node: KubeObject): void => {
      const name = node.metadata.name ?? '';
      if (this.#states.has(name)) void this.#settle(name);
    };
    this.#unlisten = options.informers.informer(NODES).on({
      add: onNode,
      update: (node, previous) => {
        if (node.metadata.annotations?.[NODE_FAILURE] !== previous.metadata.annotations?.[NODE_FAILURE]) onNode(node);
      },
    });
  }

  /** Starts a built-in node, unless it is annotated as powered off. Throws if the launch fails. */
  async start(name: string): Promise<void> {
    const wanted = this.#wanted(name) ?? 'on';
    if (wanted !== 'power-off') await this.#o.launch(name);
    this.#states.set(name, wanted === 'power-off' ? wanted : 'on');
    await this.#settle(name);
  }

  /** The node's actual failure state, which may lag the annotation. Undefined if it is not a built-in node. */
  stateOf(name: string): State | undefined {
    return this.#states.get(name);
  }

  /** Disconnects agents from the API server regardless of their annotations. Returns a function that reconnects them. */
  partition(names: readonly string[]): () => void {
    const entry = [...names];
    const relink = (): void => {
      for (const name of entry) if (!this.#busy.has(name)) this.#relink(name);
    };
    this.#partitions.add(entry);
    relink();
    return () => {
      this.#partitions.delete(entry);
      relink();
    };
  }

  #relink(name: string): void {
    const partitioned = [...this.#partitions].some((names) => names.includes(name));
    this.#o.manager.cutOff(name, partitioned || this.#states.get(name) === 'cut-off');
  }

  stop(): void {
    this.#unlisten();
    this.#states.clear();
  }

  /** The state that the annotation requests, or undefined if the Node does not exist. */
  #wanted(name: string): State | undefined {
    const node = this.#o.informers.informer(NODES).get(undefined, name);
    return node === undefined ? undefined : (failureOf(node) ?? 'on');
  }

  /** Applies state changes one at a time until the node matches its annotation. */
  async #settle(name: string): Promise<void> {
    if (this.#busy.has(name)) return;
    this.#busy.add(name);
    try {
      for (;;) {
        const state = this.#states.get(name);
        const wanted = this.#wanted(name);
        if (state === undefined || wanted === undefined || wanted === state) return;
        const outcome = await this.#change(name, state, wanted);
        this.#states.set(name, wanted);
        this.#relink(name);
        this.#report(name, wanted, outcome);
      }
    } catch (error) {
      this.#o.onError(name, error);
    } finally {
      this.#busy.delete(name);
    }
  }

  async #change(name: string, from: State, to: State): Promise<string> {
    const { manager, launch, cutPower } = this.#o;
    if (to === 'power-off' && cutPower !== undefined) return cutPower(name);
    if (to === 'power-off') await manager.powerOff(name);
    else if (from === 'power-off') await launch(name);
    return MESSAGES[to];
  }

  #report(name: string, state: State, outcome: string): void {
    const node = this.#o.informers.informer(NODES).get(undefined, name);
    if (node === undefined) return;
    const reason = state === 'on' ? 'FailureEnded' : 'FailurePlayed';
    const why = state === 'on' ? `${NODE_FAILURE} was removed` : `${NODE_FAILURE} is ${state}`;
    this.#o.recorder.event(node, state === 'on' ? 'Normal' : 'Warning', reason, `${why}: ${outcome}`);
  }
}
