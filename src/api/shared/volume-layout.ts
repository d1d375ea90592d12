export const VOLUME_LAYOUTS = ['disk', 'open'] as const;

/** The initial state of a new volume. `disk`: like a formatted disk, owned by root, mode 755, with lost+found. `open`: empty, mode 777. */
export type VolumeLayout = (typeof VOLUME_LAYOUTS)[number];

/** A PVC annotation that sets the layout of the PVC's new volume. A StorageClass's `layout` parameter overrides it. */
export const VOLUME_LAYOUT = 'perdure.dev/volume-layout';

export const isVolumeLayout = (text: string): text is VolumeLayout => VOLUME_LAYOUTS.some((layout) => layout === text);
