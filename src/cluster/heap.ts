import { setFlagsFromString } from 'node:v8';

/** Trades garbage collection time for lower memory use. */
export function growHeapSlowly(): void {
  setFlagsFromString('--heap-growing-percent=50');
}

/**
 * Makes V8 shrink an idle heap with one full garbage collection. By default V8 runs two or three, although only the
 * first frees anything. The flag for this is specific to V8 11.
 *
 * Call this after startup, because V8 rejects its code cache once any flag has changed.
 */
export function shrinkHeapInOnePass(): void {
  if (process.versions.v8.startsWith('11.')) setFlagsFromString('--memory-reducer-single-gc');
}
