import { GIVEN_UP, isGivenUp } from '../api/shared/self-fencing.ts';
import { type Clock, nextTurn, type Timer } from '../base/clock.ts';
import { rfc3339Micro } from '../base/time.ts';
import type { Client, Target } from '../client/client.ts';
import type { KubeObject } from '../schema/object.ts';
import { isStatus } from '../schema/status.ts';

const LEASE_MS = 40_000;
/** Renewals per Lease duration, as in the kubelet. */
const RENEWALS = 4;
const LEASES: Target = {
  group: 'coordination.k8s.io',
  version: 'v1',
  resource: 'leases',
  namespace: 'kube-node-lease',
};
const LEASE_TYPE = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' };

/** Hooks by which a node adds annotations to its Lease and learns the outcome of renewals. */
export interface LeaseTerms {
  /** Returns the annotations for the next renewal. Null removes an annotation. */
  sending(): Readonly<Record<string, string | null>>;
  /** Called when the renewal sent at `sentAt` (monotonic milliseconds) was accepted. */
  renewed(sentAt: number, lease: KubeObject): void;
  /**
   * Called when the agent learns that its node was declared fenced. Resolves once the node has stopped every pod that
   * may have a replacement on another node.
   */
  yield(): Promise<void>;
}

interface Beat {
  readonly client: Client;
  readonly node: KubeObject;
  readonly terms: LeaseTerms;
  readonly tick: () => void;
  lease: KubeObject | null;
  busy: boolean;
}

/** Renews the Leases of all nodes in this process with one timer, four times per Lease duration (pkg/kubelet/nodestatus). */
export class Heartbeats {
  readonly #clock: Clock;
  readonly #periodMs: number;
  /** The Lease duration. */
  readonly leaseMs: number;
  readonly #beats = new Map<string, Beat>();
  #timer: Timer | null = null;

  /** `leaseMs` defaults to 40 s. `periodMs` is the time between renewals, by default a quarter of `leaseMs`. */
  constructor(clock: Clock, leaseMs = LEASE_MS, periodMs = leaseMs / RENEWALS) {
    this.#clock = clock;
    this.#periodMs = periodMs;
    this.leaseMs = leaseMs;
  }

  /**
   * Renews the node's Lease immediately, and once per period after that. Also calls `tick` each period. Returns a
   * function that stops the renewals.
   */
  add(client: Client, node: KubeObject, terms: LeaseTerms, tick: () => void): () => void {
    const name = node.metadata.name ?? '';
    const beat: Beat = { client, node, terms, tick, lease: null, busy: false };
    this.#beats.set(name, beat);
    void this.#renew(name, beat);
    if (this.#timer === null) this.#arm();
    return () => {
      if (this.#beats.get(name) === beat) this.#beats.delete(name);
      if (this.#beats.size === 0) {
        this.#timer?.cancel();
        this.#timer = null;
      }
    };
  }

  #arm(): void {
    this.#timer = this.#clock.setTimer(this.#periodMs, () => {
      void this.#beat();
      this.#arm();
    });
  }

  /**
   * Starts a Lease renewal for every node. Yields to the event loop as needed, so that thousands of renewals do not
   * block other work.
   */
  async #beat(): Promise<void> {
    for (const [name, beat] of this.#beats) {
      void this.#renew(name, beat);
      beat.tick();
      const turn = nextTurn(this.#clock);
      if (turn !== null) await turn;
    }
  }

  async #renew(name: string, beat: Beat): Promise<void> {
    if (beat.busy) return;
    beat.busy = true;
    try {
      beat.lease = await this.#write(name, beat, beat.lease);
    } catch (error) {
      // The next heartbeat makes up for a failed renewal, and starts by reading the Lease again.
      beat.lease = isStatus(error, 'Conflict') ? await this.#retryAfterConflict(name, beat) : null;
    } finally {
      beat.busy = false;
    }
  }

  /**
   * Retries a Lease renewal immediately after a write conflict. The conflicting write may have declared the node
   * fenced, and the agent must find that out quickly.
   */
  #retryAfterConflict(name: string, beat: Beat): Promise<KubeObject | null> {
    return beat.client
      .get<KubeObject>(LEASES, name)
      .then((lease) => this.#write(name, beat, lease))
      .catch(() => null);
  }

  /**
   * Renews or creates the Lease. A GIVEN_UP annotation on the Lease means that the control plane has declared the node
   * fenced, and may have replaced the node's stateful pods. In that case, `terms.yield` first stops the original pods,
   * and then the renewal removes the annotation.
   */
  async #write(name: string, beat: Beat, known: KubeObject | null): Promise<KubeObject> {
    const { client, terms, node } = beat;
    if (known !== null && isGivenUp(known)) await terms.yield();
    const sentAt = this.#clock.monotonic();
    const annotations = withChanges(known?.metadata.annotations ?? {}, { ...terms.sending(), [GIVEN_UP]: null });
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name, uid: node.metadata.uid ?? '' }];
    // Leave managedFields out of the update. The API server then keeps the stored value, and has less to parse.
    const {
      annotations: _,
      managedFields: _managers,
      ...rest
    } = known?.metadata ?? { name, namespace: 'kube-node-lease' };
    const metadata = { ...rest, ownerReferences, ...(Object.keys(annotations).length === 0 ? {} : { annotations }) };
    const renewTime = rfc3339Micro(this.#clock.now());
    const spec = { holderIdentity: name, leaseDurationSeconds: Math.ceil(this.leaseMs / 1000), renewTime };
    if (known === null) {
      const created = await createOrNull(client, { ...LEASE_TYPE, metadata, spec });
      // The Lease already exists, so renew it.
      if (created === null) return this.#write(name, beat, await client.get<KubeObject>(LEASES, name));
      terms.renewed(sentAt, created);
      return created;
    }
    const lease = await client.update<KubeObject>(LEASES, { ...known, metadata, spec });
    terms.renewed(sentAt, lease);
    return lease;
  }
}

/** Returns null if the Lease already exists. */
async function createOrNull(client: Client, lease: object): Promise<KubeObject | null> {
  try {
    return await client.create<KubeObject>(LEASES, lease);
  } catch (error) {
    if (!isStatus(error, 'AlreadyExists')) throw error;
    return null;
  }
}

/** Applies changes to annotations. A null value removes the annotation. */
function withChanges(
  annotations: Readonly<Record<string, string>>,
  changes: Readonly<Record<string, string | null>>,
): Record<string, string> {
  const all: [string, string | null][] = Object.entries({ ...annotations, ...changes });
  return Object.fromEntries(all.filter((entry): entry is [string, string] => entry[1] !== null));
}
