import { existsSync, rmSync } from 'node:fs';
import { badRequest } from '../../schema/status.ts';
import type { NodeFailures } from '../node-failures.ts';
import { apply } from './apply.ts';
import { Attempt, Refusal } from './attempt.ts';
import { factsOf, type HostFacts, whyNot } from './availability.ts';
import type { Availability, Fault, Faults, FaultTarget, HealedFault, InjectedFault, Injection } from './fault.ts';
import { FaultNetwork } from './fault-network.ts';
import { FAULT_MARKER, type FaultHost } from './host.ts';
import { cutPower, volumesOnNodes } from './power.ts';
import { podsIn, scopeOf } from './scope.ts';
import { FAULT_KINDS, validFault } from './validate.ts';

interface Active {
  readonly injected: InjectedFault;
  readonly attempt: Attempt;
}

const isNodeFailure = ({ kind }: Fault): boolean => kind === 'power-off' || kind === 'cut-off';

/** Tracks the active faults and serializes calls. */
export class Injector implements Faults {
  readonly #host: FaultHost;
  readonly #failures: () => NodeFailures | null;
  readonly #network: FaultNetwork | null;
  readonly #active = new Map<string, Active>();
  /**
   * The `cutPower` calls in progress. They bypass `#queue` to avoid a deadlock: a call in the queue may be waiting for
   * one of them to finish.
   */
  readonly #cuts = new Set<Promise<unknown>>();
  #facts: Promise<HostFacts> | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #ids = 0;
  #annotated = 0;

  constructor(host: FaultHost, failures: () => NodeFailures | null) {
    this.#host = host;
    this.#failures = failures;
    this.#network = host.real?.network.mode === 'namespaces' ? new FaultNetwork({ ...host, ...host.real }) : null;
  }

  async available(): Promise<readonly Availability[]> {
    const facts = await this.#hostFacts();
    return FAULT_KINDS.map((kind) => ({ kind, notRun: whyNot(kind, facts) }));
  }

  inject(fault: Fault): Promise<Injection> {
    return this.#serialized(() => this.#inject(validFault(fault)));
  }

  heal(id: string): Promise<HealedFault> {
    return this.#serialized(() => this.#heal(id));
  }

  healAll(): Promise<readonly HealedFault[]> {
    return this.#serialized(async () => {
      const healed: HealedFault[] = [];
      for (const id of [...this.#active.keys()].reverse()) healed.push(await this.#heal(id));
      return healed;
    });
  }

  active(): Promise<readonly InjectedFault[]> {
    return this.#serialized(async () => [...this.#active.values()].map(({ injected }) => injected));
  }

  /**
   * Cuts the power of a node that is annotated with `perdure.dev/failure=power-off`. Unlike `inject`, this also works
   * without root or loop volumes, but the cut is then less realistic. The returned message lists any differences from a
   * real power cut, such as unsynced writes that survived.
   */
  cutPower(node: string): Promise<string> {
    const cut = this.#cutAsFarAsPossible(node);
    this.#cuts.add(cut);
    return cut.finally(() => this.#cuts.delete(cut));
  }

  close(): Promise<void> {
    return this.#serialized(async () => {
      await Promise.allSettled(this.#cuts);
      let isClean = true;
      for (const { injected, attempt } of [...this.#active.values()].reverse())
        if (!isNodeFailure(injected.fault))
          await attempt.undo().catch((error: unknown) => {
            isClean = false;
            this.#host.onError(error);
          });
      if (isClean && this.#host.real !== null) rmSync(this.#host.directory.file(FAULT_MARKER), { force: true });
    });
  }

  async #inject(fault: Fault): Promise<Injection> {
    const host = this.#host;
    const failures = this.#failures();
    if (failures === null) throw badRequest('the cluster was started with --nodes 0, or its nodes are still starting.');
    const resolve = (target: FaultTarget) => scopeOf(host, target, (node) => failures.stateOf(node) !== undefined);
    const scope = resolve(fault.target);
    const from = fault.kind === 'partition' && fault.from !== undefined ? resolve(fault.from) : undefined;
    const reason = whyNot(fault.kind, await this.#hostFacts());
    if (reason !== null) return { status: 'not-run', fault, reason };
    this.#mark();
    const attempt = new Attempt(String(++this.#ids), (resource) => this.#holderOf(resource)?.id);
    const pods = await podsIn(host, scope);
    const startedAt = host.clock.now();
    try {
      await apply(fault, { host, network: this.#network, failures, scope, from, pods, attempt });
    } catch (error) {
      await attempt.undo();
      if (error instanceof Refusal)
        return { status: 'not-run', fault, reason: { code: error.code, message: error.message } };
      return { status: 'unproven', fault, message: (error as Error).message };
    }
    const injected: InjectedFault = {
      ...{ id: attempt.id, fault, startedAt, injectedAt: host.clock.now() },
      pods: pods.map(({ name }) => name),
      nodes: [...new Set([...scope.nodes, ...pods.map(({ pod }): string => pod.spec.nodeName)])].sort(),
      evidence: [...attempt.evidence],
    };
    this.#active.set(attempt.id, { injected, attempt });
    return { status: 'injected', ...injected };
  }

  async #heal(id: string): Promise<HealedFault> {
    const active = this.#active.get(id);
    if (active === undefined) throw badRequest(`fault ${id} is not active. "perdure fault list" shows those that are.`);
    await active.attempt.undo();
    this.#active.delete(id);
    return { ...active.injected, evidence: active.attempt.evidence, healedAt: this.#host.clock.now() };
  }

  async #cutAsFarAsPossible(node: string): Promise<string> {
    const { real, manager } = this.#host;
    if (real === null || !manager.agents.has(node)) return 'the node is powered off';
    const host = { ...this.#host, ...real };
    const network = whyNot('power-off', await this.#hostFacts()) === null ? this.#network : null;
    const { all, shared } = await volumesOnNodes(host, [node]);
    const volumes = all.filter((volume) => volume.isLoop && !shared.includes(volume));
    const kept = all.filter((volume) => !volumes.includes(volume)).map(({ name }) => name);
    const limitations = [
      ...(network === null ? ['its peers saw their connections close'] : []),
      ...(kept.length > 0 ? [`unsynced writes were kept on plain or shared volumes: ${kept.join(', ')}`] : []),
    ];
    try {
      this.#mark();
      // Undo any disk faults first, because a full or stalled volume cannot be unmounted.
      for (const { resource } of volumes) await this.#holderOf(resource)?.undo();
      await cutPower(host, network, { nodes: [node], volumes }, new Attempt(`a${++this.#annotated}`, () => undefined));
    } catch (error) {
      limitations.push(`the cut is incomplete: ${(error as Error).message}`);
      await manager.powerOff(node);
    }
    return ['the node is powered off', ...limitations].join('; ');
  }

  #holderOf(resource: string): Attempt | undefined {
    return [...this.#active.values()].find(({ attempt }) => attempt.held.has(resource))?.attempt;
  }

  #mark(): void {
    const { real, directory } = this.#host;
    if (real !== null && !existsSync(directory.file(FAULT_MARKER))) directory.write(FAULT_MARKER, '');
  }

  #hostFacts(): Promise<HostFacts> {
    this.#facts ??= (async () => factsOf(this.#host, (await this.#network?.withoutRules()) ?? null))();
    return this.#facts;
  }

  #serialized<T>(work: () => Promise<T>): Promise<T> {
    const mine = this.#queue.then(work);
    this.#queue = mine.catch(() => undefined);
    return mine;
  }
}
