export const VOLUME_LAYOUTS = ['disk', 'open'] as const;

/**
 * The initial state of a new volume's root directory. With `disk`, it looks like a freshly formatted disk: it is owned
 * by root, has mode 755 and contains lost+found. With `open`, it is empty and has mode 777.
 */
export type VolumeLayout = (typeof VOLUME_LAYOUTS)[number];

/** A PVC annotation that sets the layout of the PVC's new volume. A StorageClass's `layout` parameter overrides it. */
export const VOLUME_LAYOUT = 'perdure.dev/volume-layout';

export const isVolumeLayout = (text: string): text is VolumeLayout => VOLUME_LAYOUTS.some((layout) => layout === text);
