import { setFlagsFromString } from 'node:v8';

/** For where memory is dearer than the time to collect garbage. */
export function growHeapSlowly(): void {
  setFlagsFromString('--heap-growing-percent=50');
}

/**
 * When a process has come to rest, V8 11 shrinks its heap by two or three full collections, of which only the first frees anything.
 * Flags come and go between versions. For after the start: with any flag changed, V8 refuses code that was compiled ahead.
 */
export function shrinkHeapInOnePass(): void {
  if (process.versions.v8.startsWith('11.')) setFlagsFromString('--memory-reducer-single-gc');
}
