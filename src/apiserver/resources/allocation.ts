import { type Allocation, type AllocationRanges, ServiceAllocator } from '../../api/core/service-allocation.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Store } from '../../store/store.ts';
import { type ServedKind, storePrefix } from '../registry.ts';

/** A no-op Allocation for writes that need no cluster IP or node port. */
export const NO_ALLOCATION: Allocation = { commit() {}, rollback() {} };

const isService = (kind: ServedKind): boolean => kind.definition.kind === 'Service' && kind.definition.group === '';

/** Allocates cluster-unique values: the cluster IPs and node ports of Services. */
export class Allocations {
  readonly #services: ServiceAllocator;

  constructor(ranges: AllocationRanges) {
    this.#services = new ServiceAllocator(ranges);
  }

  /** Marks the values of the stored Services as allocated. */
  restore(store: Store): void {
    this.#services.restore(store.list<KubeObject>(storePrefix('', 'services')).entries.map((entry) => entry.value));
  }

  /** Allocates values for a Service that is about to be stored. Throws Invalid if a requested value is in use. */
  allocate(kind: ServedKind, draft: Draft, old: KubeObject | null): Allocation {
    return isService(kind) ? this.#services.allocate(draft, old) : NO_ALLOCATION;
  }

  /** Releases the values of a deleted object. */
  release(kind: ServedKind, gone: KubeObject): void {
    if (isService(kind)) this.#services.release(gone);
  }
}
