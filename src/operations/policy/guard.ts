import type { Informer } from '../../client/informer.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { controllerOf, keyOf, objectKey } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { DATA_POLICIES, type DataPolicy, type PolicyStatus } from '../base/data-policy.ts';
import { type Amendment, amendSetUpdate, type SetUpdate } from './amend.ts';
import { type Switchover, switchoverFailed, switchoverRequested } from './decision.ts';
import { PolicyReader, type PolicyTarget, type ReaderOptions } from './reader.ts';
import { about, gate, progress } from './reasons.ts';
import { Refusal } from './refusal.ts';
import { whyChangeRejected } from './replace.ts';
import type { PolicySnapshot } from './snapshot.ts';
import { withAnswers, withEvents, withPhase } from './status.ts';
import { judgeStop, judgeWithoutQuery, type StopRequest, type Verdict } from './stop.ts';
import { storeEvent, storeStatus } from './store.ts';

/** A write in admission. */
export interface GuardedWrite {
  readonly kind: 'delete' | 'evict' | 'update';
  /** The pod to delete or evict, or the StatefulSet before the update. */
  readonly object: KubeObject;
  /** The StatefulSet after the update. */
  readonly next?: KubeObject;
  readonly user: string;
  readonly dryRun: boolean;
  /** A deletion with a grace period of 0. */
  readonly force: boolean;
}

/** Retries after a conflict with another writer of the policy. */
const MAX_TRIES = 5;
/** A kubelet deletes a pod only after its containers have exited. */
const NODES = /^system:node(:|$)/;
const CONTROLLERS = /^system:(?!serviceaccount:(?!kube-system:))/;

interface GuardOptions extends ReaderOptions {
  /**
   * A cache that spares a read for StatefulSets without a policy. Pass it only inside the API server's process: a watch over a
   * network can stall, and a policy that is missing from the cache would protect nothing.
   */
  readonly informers?: InformerFactory;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/** Rejects unsafe evictions, deletions and StatefulSet updates, inside our API server or as another cluster's admission webhook. */
export class Guard {
  readonly #options: GuardOptions;
  readonly #reader: PolicyReader;
  readonly #policies: Informer<DataPolicy> | undefined;
  /** StatefulSets with a switchover request in flight, so that a client's retry does not send a second one. */
  readonly #switching = new Set<string>();

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#reader = new PolicyReader(options);
    this.#policies = options.informers?.informer<DataPolicy>(DATA_POLICIES);
  }

  #mayHavePolicy(key: string): boolean {
    return this.#policies === undefined || this.#policies.byKey(key) !== undefined;
  }

  /** How mutating admission changes an update of a StatefulSet. */
  amend(update: Omit<SetUpdate, 'now'>): Amendment | null {
    // A condition of ours is removed from the status even after the policy is gone.
    if (update.subresource !== 'status' && !this.#mayHavePolicy(keyOf(update.old))) return null;
    return amendSetUpdate({ ...update, now: this.#options.clock.now() });
  }

  /** Null if no policy applies. Otherwise the promise rejects with a `Refusal` unless the write is safe. */
  judge(write: GuardedWrite): Promise<void> | null {
    const { object, kind, user } = write;
    if (kind === 'update') return this.#mayHavePolicy(keyOf(object)) ? this.#judgeChange(write) : null;
    const owner = controllerOf(object);
    if (owner?.kind !== 'StatefulSet' || NODES.test(user)) return null;
    const key = objectKey(object.metadata.namespace, owner.name);
    return this.#mayHavePolicy(key) ? this.#judgeStop(write, owner.name) : null;
  }

  async #queried(found: PolicyTarget): Promise<PolicySnapshot> {
    return withAnswers(found.snapshot, await this.#reader.query(found), this.#options.clock.now());
  }

  async #judgeStop(write: GuardedWrite, setName: string): Promise<void> {
    const { metadata } = write.object;
    const request: StopRequest = { byController: CONTROLLERS.test(write.user), force: write.force };
    for (let attempt = 1; ; attempt++) {
      const found = await this.#reader.find(metadata.namespace ?? '', setName);
      const pod = found?.pods.find((each) => each.metadata.uid === metadata.uid);
      if (found === null || pod === undefined) return;
      let verdict = judgeWithoutQuery(pod, found.snapshot, request);
      if (verdict === null) {
        verdict = judgeStop(pod, await this.#queried(found), request);
        if (await this.#reader.hasChanged(found, metadata.name)) {
          if (attempt < MAX_TRIES) continue;
          verdict = { kind: 'refused', why: gate.ChangingTooFast({}) };
        }
      }
      if (verdict.kind !== 'allowed') throw this.#refuseStop(write, found, verdict);
      if (write.dryRun || (verdict.permit === undefined && verdict.overrideUsed !== true)) return;
      try {
        await this.#grant(found, verdict, write);
        return;
      } catch (error) {
        // Another member may have got the permit in the meantime.
        if (!isStatus(error, 'Conflict') || attempt === MAX_TRIES) throw error;
      }
    }
  }

  /** Stores the permit before the pod is deleted. */
  #grant(
    { policy }: PolicyTarget,
    verdict: Verdict & { readonly kind: 'allowed' },
    write: GuardedWrite,
  ): Promise<void> {
    const { permit, overrideUsed = false } = verdict;
    const { status = {} } = policy;
    const { name: member = '' } = write.object.metadata;
    const now = this.#options.clock.now();
    const action = write.kind === 'evict' ? 'Evict' : 'Delete';
    const event = about(
      member,
      progress.DisruptionAllowed({ member, action, user: write.user, overridden: overrideUsed }),
    );
    const waiting = about(member, progress.AwaitingDisruption({ member }));
    const next: PolicyStatus = {
      ...(status.phase === 'Settled' ? withPhase(status, 'Waiting', waiting, now) : status),
      ...(permit === undefined ? {} : { permit }),
      timeline: withEvents(status, [event], now),
    };
    return storeStatus(this.#options.client, policy, next, overrideUsed);
  }

  #refuseStop(write: GuardedWrite, found: PolicyTarget, verdict: Exclude<Verdict, { kind: 'allowed' }>): Refusal {
    if (verdict.kind === 'refused') return new Refusal(write, verdict.why, found.snapshot.facts);
    const { from, to } = verdict.switchover;
    if (!write.dryRun) this.#switchOver(found, verdict.switchover);
    return new Refusal(write, gate.SwitchoverPending({ from, to }), found.snapshot.facts);
  }

  #switchOver(found: PolicyTarget, switchover: Switchover): void {
    const { client, clock, onError } = this.#options;
    const key = keyOf(found.set);
    if (this.#switching.has(key)) return;
    this.#switching.add(key);
    this.#reader
      .requestSwitchover(found, switchover)
      .then((error) => {
        const event = error === undefined ? switchoverRequested(switchover) : switchoverFailed(switchover, error);
        return storeEvent(client, found.policy, event, clock.now());
      })
      .catch((error: unknown) => onError?.(key, error))
      .finally(() => this.#switching.delete(key));
  }

  async #judgeChange(write: GuardedWrite): Promise<void> {
    const { object, next, dryRun } = write;
    const { namespace = '', name = '' } = object.metadata;
    if (next === undefined) return;
    const found = await this.#reader.find(namespace, name);
    if (found === null) return;
    const why = await whyChangeRejected(object, next, found.snapshot, () => this.#queried(found));
    if (why === null) return;
    if (found.snapshot.override !== name) throw new Refusal(write, why, found.snapshot.facts);
    if (!dryRun) await storeStatus(this.#options.client, found.policy, found.policy.status ?? {}, true);
  }
}
