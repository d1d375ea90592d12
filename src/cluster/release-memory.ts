// This module forces a garbage collection when the process becomes idle. A burst of work grows the V8 heap, and if
// nothing more is allocated, V8 may not collect the garbage for minutes.
import { performance } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import type { Clock } from '../base/clock.ts';

const MIB = 2 ** 20;
const CHECK_EVERY_MS = 5000;
const IDLE_UTILIZATION = 0.05;
const THRESHOLD_BYTES = 32 * MIB;
/** A forced collection pauses the process for about 3 ms per MiB, so heaps above this size are left alone. */
const MAX_HEAP_BYTES = 400 * MIB;

interface MemoryUse {
  /** The share of the last interval in which the event loop was busy. */
  readonly utilization: number;
  readonly heapBytes: number;
  /** The smallest heap size since the last collection. */
  readonly leastHeapBytes: number;
}

export const shouldCollect = ({ utilization, heapBytes, leastHeapBytes }: MemoryUse): boolean =>
  utilization < IDLE_UTILIZATION && heapBytes - leastHeapBytes > THRESHOLD_BYTES && heapBytes < MAX_HEAP_BYTES;

/**
 * Runs a garbage collection through an in-process inspector session, which opens no port. Unlike `gc()`, this also
 * compacts the heap and shrinks its young generation.
 */
async function collect(): Promise<void> {
  const { Session } = await import('node:inspector');
  const session = new Session();
  session.connect();
  await new Promise((resolve) => session.post('HeapProfiler.collectGarbage', resolve));
  session.disconnect();
}

/** Returns unused heap to the system, once after each burst of work. */
export function releaseMemoryWhenIdle(clock: Clock): void {
  if (!process.features.inspector) return;
  const heapNow = (): number => getHeapStatistics().total_physical_size;
  let leastHeapBytes = heapNow();
  let since = performance.eventLoopUtilization();
  const check = async (): Promise<void> => {
    const { utilization } = performance.eventLoopUtilization(since);
    if (shouldCollect({ utilization, heapBytes: heapNow(), leastHeapBytes })) {
      await collect();
      leastHeapBytes = heapNow();
    }
    leastHeapBytes = Math.min(leastHeapBytes, heapNow());
    since = performance.eventLoopUtilization();
    clock.setTimer(CHECK_EVERY_MS, check);
  };
  clock.setTimer(CHECK_EVERY_MS, check);
}
