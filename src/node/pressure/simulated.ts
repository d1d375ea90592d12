import { quantityValue } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import { SIMULATE } from '../runtimes/simulated/behaviour.ts';
import type { Observation, Reading } from './thresholds.ts';

/**
 * Reads a simulated node's free memory and disk space from its `memory-available` and `disk-available` annotations. A
 * node without these annotations is never under pressure.
 */
export function simulatedLeft(node: KubeObject | null): Observation {
  const annotations: Readonly<Record<string, string>> = node?.metadata.annotations ?? {};
  const reading = (key: string, resource: string): Reading | null => {
    const text = annotations[SIMULATE + key];
    if (text === undefined) return null;
    const capacity = quantityValue(node?.status?.capacity?.[resource] ?? '0');
    try {
      return { available: quantityValue(text), capacity };
    } catch {
      return null;
    }
  };
  const memory = reading('memory-available', 'memory');
  const disk = reading('disk-available', 'ephemeral-storage');
  return {
    ...(memory === null ? {} : { 'memory.available': memory }),
    ...(disk === null ? {} : { 'nodefs.available': disk }),
  };
}
