import type { Informer } from '../../client/informer.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { controllerOf, keyOf, objectKey } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import { forbidden, isStatus, StatusError } from '../../schema/status.ts';
import { ALL_THE_SAME, DATA_POLICIES, type DataPolicy, type PolicyStatus } from '../base/data-policy.ts';
import { type Amendment, amendSetUpdate, type SetUpdate } from './amend.ts';
import { type HandOver, handOverNews, letGoCommand } from './decision.ts';
import { type Found, Look, type LookOptions } from './reader.ts';
import { barredChange } from './replace.ts';
import type { Seen } from './snapshot.ts';
import { phaseOf, withAnswers, withNews } from './status.ts';
import { judgeStop, judgeUnasked, type StopAsked, type Verdict } from './stop.ts';
import { storeNews, storeStatus } from './store.ts';

/** A write on its way into the API server. */
export interface GuardedWrite {
  readonly kind: 'delete' | 'evict' | 'update';
  /** The pod that is to go, or the set as it is. */
  readonly object: KubeObject;
  /** The set as it is to be. */
  readonly next?: KubeObject;
  readonly user: string;
  readonly dryRun: boolean;
  /** A delete without grace. */
  readonly force: boolean;
}

/** What a client is told by the guard; other errors come from what it reads and writes itself. */
export class Refusal extends StatusError {
  constructor({ status }: StatusError) {
    super(status.code ?? 403, status.reason ?? '', status.message ?? '', status.details);
  }
}

const POD = { group: '', resource: 'pods' };
const SET = { group: 'apps', resource: 'statefulsets' };
/** Tries against others that write the policy at the same time. */
const MAX_TRIES = 5;
/** Nodes report the end of what they ran; parts of ours act on decisions that were judged already. */
const NODES = /^system:node(:|$)/;
const CONTROLLERS = /^system:(?!serviceaccount:(?!kube-system:))/;

interface GuardOptions extends LookOptions {
  /**
   * A cache that spares a read for StatefulSets without a policy. Pass it only inside the API server's process: a watch over a
   * network can stall, and a policy that is missing from the cache would protect nothing.
   */
  readonly informers?: InformerFactory;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/** Refuses what would take a member away while the data say no: within our API server, or as a webhook of another. */
export class Guard {
  readonly #options: GuardOptions;
  readonly #look: Look;
  readonly #policies: Informer<DataPolicy> | undefined;
  /** Sets whose leader is being asked to hand over: a client that tries again does not have it asked twice. */
  readonly #handing = new Set<string>();

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#look = new Look(options);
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

  /** Null at once where no policy has a say. Rejects with what the client is told. */
  judge(write: GuardedWrite): Promise<void> | null {
    const { object, kind, user } = write;
    if (kind === 'update') return this.#mayHavePolicy(keyOf(object)) ? this.#judgeChange(write) : null;
    const owner = controllerOf(object);
    if (owner?.kind !== 'StatefulSet' || NODES.test(user)) return null;
    const key = objectKey(object.metadata.namespace, owner.name);
    return this.#mayHavePolicy(key) ? this.#judgeStop(write, owner.name) : null;
  }

  async #answered(found: Found): Promise<Seen> {
    return withAnswers(found.seen, await this.#look.ask(found), this.#options.clock.now());
  }

  async #judgeStop(write: GuardedWrite, setName: string): Promise<void> {
    const { metadata } = write.object;
    const asked: StopAsked = { byController: CONTROLLERS.test(write.user), force: write.force };
    for (let attempt = 1; ; attempt++) {
      const found = await this.#look.find(metadata.namespace ?? '', setName);
      const pod = found?.pods.find((each) => each.metadata.uid === metadata.uid);
      if (found === null || pod === undefined) return;
      let verdict = judgeUnasked(pod, found.seen, asked);
      if (verdict === null) {
        verdict = judgeStop(pod, await this.#answered(found), asked);
        if (await this.#look.isOvertaken(found, metadata.name)) {
          if (attempt < MAX_TRIES) continue;
          verdict = { kind: 'refused', why: 'it or its set changes faster than the members answer: try again' };
        }
      }
      if (verdict.kind !== 'allowed') throw this.#refusal(write, found, verdict);
      if (write.dryRun || (verdict.permit === undefined && verdict.letGone !== true)) return;
      try {
        await this.#grant(found, verdict, write);
        return;
      } catch (error) {
        // Somebody else was let go meanwhile, perhaps.
        if (!isStatus(error, 'Conflict') || attempt === MAX_TRIES) throw error;
      }
    }
  }

  /** Who has leave stands in the policy before it goes. */
  #grant({ policy }: Found, verdict: Verdict & { readonly kind: 'allowed' }, write: GuardedWrite): Promise<void> {
    const { permit, letGone = false } = verdict;
    const { status = {} } = policy;
    const { metadata } = write.object;
    const now = this.#options.clock.now();
    const what = write.kind === 'evict' ? 'evicted' : 'deleted';
    const says = `${metadata.name} is ${what} by ${write.user}${letGone ? ', who insists' : ''}`;
    const next: PolicyStatus = {
      ...status,
      // Settled it is no more, from this moment on.
      ...(status.phase === 'Settled' ? phaseOf(status, 'Waiting', `${metadata.name} has leave to stop`, now) : {}),
      ...(permit === undefined ? {} : { permit }),
      timeline: withNews(status, [says], now),
    };
    return storeStatus(this.#options.client, policy, next, letGone);
  }

  /**
   * An eviction is tried again by who asks for it: `kubectl drain` waits until the data say yes. Told when to, clients would do so
   * without showing the reason.
   */
  #refusal(write: GuardedWrite, found: Found, verdict: Exclude<Verdict, { kind: 'allowed' }>): Refusal {
    const { name = '' } = write.object.metadata;
    if (verdict.kind === 'hands-over' && !write.dryRun) this.#handOver(found, verdict.handOver);
    const why =
      verdict.kind === 'refused'
        ? verdict.why
        : `it leads, and is asked to hand over to ${verdict.handOver.to}: try again in a few seconds`;
    const text = `${why}.${ALL_THE_SAME}${letGoCommand(found.seen.facts, name)}`;
    if (write.kind === 'delete') return new Refusal(forbidden(POD, name, text));
    const causes = [{ reason: 'DataPolicy', message: why }];
    return new Refusal(new StatusError(429, 'TooManyRequests', `Cannot evict pod ${name}: ${text}`, { causes }));
  }

  #handOver(found: Found, handOver: HandOver): void {
    const { client, clock, onError } = this.#options;
    const key = keyOf(found.set);
    if (this.#handing.has(key)) return;
    this.#handing.add(key);
    this.#look
      .askToHandOver(found, handOver)
      .then((failure) => {
        const says = `${handOverNews(handOver)}${failure === undefined ? '' : `, and answers: ${failure}`}`;
        return storeNews(client, found.policy, says, clock.now());
      })
      .catch((error: unknown) => onError?.(key, error))
      .finally(() => this.#handing.delete(key));
  }

  async #judgeChange({ object, next, dryRun }: GuardedWrite): Promise<void> {
    const { namespace = '', name = '' } = object.metadata;
    if (next === undefined) return;
    const found = await this.#look.find(namespace, name);
    if (found === null) return;
    const why = await barredChange(object, next, found.seen, () => this.#answered(found));
    if (why === null) return;
    if (found.seen.letGo !== name)
      throw new Refusal(forbidden(SET, name, `${why}.${ALL_THE_SAME}${letGoCommand(found.seen.facts, name)}`));
    if (!dryRun) await storeStatus(this.#options.client, found.policy, found.policy.status ?? {}, true);
  }
}
