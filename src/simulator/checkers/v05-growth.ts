import { quantityValue } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';
import { claimsOf } from '../observe/observed-volumes.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { WriteEntry } from './decisions.ts';
import { described, isReady, isTerminating } from './facts.ts';

const CLAIMS = 'core/persistentvolumeclaims/';
const bytes = (text: unknown): number => quantityValue(typeof text === 'string' ? text : '0');
const capacityOf = ({ status }: KubeObject): number => bytes(status?.capacity?.storage);

/** Checks that the capacity a PVC reports has actually been provisioned (KEP-1790). */
class Growth implements Checker {
  readonly #context: CheckerContext;

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'write' && entry.event.type === 'put' && entry.event.key.startsWith(CLAIMS))
      this.#written(entry);
  }

  #written({ event }: WriteEntry): void {
    const { world, evaluated, violated } = this.#context;
    const claim = event.entry.value;
    const before = event.previous?.value;
    const has = capacityOf(claim);
    if (before === undefined || has === 0 || before.status?.phase !== 'Bound' || has === capacityOf(before)) return;
    evaluated();
    if (has < capacityOf(before)) violated(`${described(claim)} shrank from ${capacityOf(before)} to ${has} bytes`);
    const sizes = world.volumes.sizes(claim.spec.volumeName);
    if (sizes !== null && sizes.fileSystem < has) {
      violated(
        `${described(claim)} reports that it has ${has} bytes; its volume has ${sizes.volume}, of which the file system has ${sizes.fileSystem}`,
      );
    }
  }

  /**
   * Checks that, in the steady state, each PVC has its requested capacity, unless its expansion is infeasible or is
   * waiting for a pod to mount the volume.
   */
  settled(): void {
    const { history, evaluated, violated } = this.#context;
    const used = new Set<string>();
    for (const pod of history.all('core/pods').values()) {
      if (isReady(pod)) for (const name of claimsOf(pod)) used.add(`${CLAIMS}${pod.metadata.namespace}/${name}`);
    }
    for (const [key, claim] of history.all(CLAIMS.slice(0, -1))) {
      if (claim.status?.phase !== 'Bound' || isTerminating(claim)) continue;
      evaluated();
      const wanted = bytes(claim.spec.resources?.requests?.storage);
      const step = claim.status.allocatedResourceStatuses?.storage;
      const waits = (step === 'NodeResizePending' || step === 'NodeResizeInProgress') && !used.has(key);
      // An expansion that is marked Infeasible is never retried, so the PVC may stay smaller than requested.
      const refused = step?.endsWith('Infeasible') && bytes(claim.status.allocatedResources?.storage) === wanted;
      if (capacityOf(claim) < wanted && !waits && !refused)
        violated(
          `in the steady state, ${described(claim)} requests ${wanted} bytes but has ${capacityOf(claim)} (${step ?? 'no step'})`,
        );
    }
  }
}

export const V5: CheckerDefinition = {
  id: 'V5',
  title: 'a claim has the capacity that it reports, and eventually the capacity that it requests',
  create: (context) => new Growth(context),
};
