import { allocatedOf, resizeStatusOf } from '../../api/shared/claim-resize.ts';
import { compareQuantity } from '../../base/quantity.ts';
import type { PersistentVolumeClaim } from '../framework/objects.ts';
import type { PersistentVolume } from '../framework/volumes.ts';

type ResizeDecision =
  /** The PVC has the requested size, or the next step is up to the kubelet or the user. */
  | { readonly kind: 'nothing' }
  /** Expand the volume. `begins` is true if the PVC's status does not yet record an expansion to this size. */
  | { readonly kind: 'grow'; readonly size: string; readonly begins: boolean };

const NOTHING: ResizeDecision = { kind: 'nothing' };

/**
 * Decides the controller's next step in expanding a PVC (KEP-1790). An expansion in progress finishes before the next
 * expansion starts. An infeasible expansion is restarted once the PVC requests a different size. Pure.
 */
export function decideResize(claim: PersistentVolumeClaim, volume: PersistentVolume): ResizeDecision {
  if (claim.status?.phase !== 'Bound' || claim.metadata.deletionTimestamp !== undefined) return NOTHING;
  const wanted = claim.spec.resources?.requests?.storage ?? '0';
  if (compareQuantity(wanted, claim.status.capacity?.storage ?? '0') <= 0) return NOTHING;
  const allocated = allocatedOf(claim);
  const grow = (size: string): ResizeDecision => ({
    kind: 'grow',
    size,
    begins: resizeStatusOf(claim) !== 'ControllerResizeInProgress' || allocated !== size,
  });
  switch (resizeStatusOf(claim)) {
    case 'ControllerResizeInProgress':
      return grow(allocated ?? wanted);
    case 'NodeResizePending':
    case 'NodeResizeInProgress': {
      // The node can resize the file system only after the volume has been expanded, so expand the volume if it is
      // still too small.
      const size = allocated ?? wanted;
      return compareQuantity(volume.spec.capacity?.storage ?? '0', size) < 0 ? grow(size) : NOTHING;
    }
    case 'ControllerResizeInfeasible':
    case 'NodeResizeInfeasible':
      return allocated !== undefined && compareQuantity(allocated, wanted) === 0 ? NOTHING : grow(wanted);
    default:
      return grow(wanted);
  }
}
