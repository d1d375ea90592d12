import type { VolumeLayout } from '../../api/shared/volume-layout.ts';

/**
 * Why a storage operation failed.
 * - `transient`: a retry may succeed.
 * - `infeasible`: the request can never succeed.
 * - `exhausted`: no capacity on the selected node; another node may have some.
 * - `in-use`: not possible while a pod uses the volume.
 */
type VolumeFaultKind = 'transient' | 'infeasible' | 'exhausted' | 'in-use';

/** A classified backend error. Any other error is treated as transient. */
export class VolumeFault extends Error {
  readonly kind: VolumeFaultKind;

  constructor(kind: VolumeFaultKind, message: string) {
    super(message);
    this.name = 'VolumeFault';
    this.kind = kind;
  }
}

export const faultKind = (error: unknown): VolumeFaultKind => (error instanceof VolumeFault ? error.kind : 'transient');

export const faultMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export interface NewVolume {
  readonly name: string;
  readonly sizeBytes: number;
  /** The volume to clone, if any. */
  readonly copyOf: string | null;
  /** How the size limit must be enforced. Default: the best method available. */
  readonly enforce?: Enforcement;
  /** Initial layout of the root directory. Default: the cluster's setting. A clone keeps the layout of its source. */
  readonly layout?: VolumeLayout;
  /** Requests a raw block device. */
  readonly block?: boolean;
}

/** `quota`: a quota on the file system that all volumes share. `loop`: a dedicated file system on a loop device. */
export type Enforcement = 'quota' | 'loop';

/** The mechanism that enforces a volume's size. */
export type SizeLimit = 'none' | 'project-quota' | 'file-system';

/**
 * The storage behind volumes. Every call is idempotent, so it can be retried after a crash or a lost response. Calls
 * may be slow. An expected failure throws VolumeFault.
 */
export interface VolumeBackend {
  create(volume: NewVolume): Promise<{ readonly path: string; readonly limit?: SizeLimit }>;
  delete(name: string): Promise<void>;
  /** Makes the volume usable on a node. Only CSI volumes are attached. */
  attach(name: string, node: string): Promise<void>;
  detach(name: string, node: string): Promise<void>;
  /** Expands the volume. Returns true if its file system must still be resized on the node. */
  expand(name: string, sizeBytes: number): Promise<boolean>;
  /** Grows the file system of a volume that is mounted on a node. */
  growFileSystem(name: string, sizeBytes: number, node: string): Promise<void>;
  /** Prepares the volume to be mounted into pods, including after a host reboot. */
  stage?(name: string): Promise<void>;
}
