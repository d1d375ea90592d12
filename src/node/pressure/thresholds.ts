import { formatQuantity, parseQuantity, quantityOf, quantityValue } from '../../base/quantity.ts';

/** A node's available resources, in bytes or inodes. Signals that cannot be measured are omitted. */
export interface Observation {
  readonly 'memory.available'?: Reading;
  readonly 'nodefs.available'?: Reading;
  readonly 'nodefs.inodesFree'?: Reading;
}
export interface Reading {
  readonly available: number;
  readonly capacity: number;
}
export type Signal = keyof Observation;
export type PressureType = 'MemoryPressure' | 'DiskPressure';

/** One hard eviction threshold: a quantity, or a percentage of capacity. */
export interface Threshold {
  readonly signal: Signal;
  readonly limit: { readonly amount: number } | { readonly percent: number };
}

/** An eviction threshold that the node's available resources have fallen below. */
export interface Shortage {
  readonly signal: Signal;
  readonly pressure: PressureType;
  /** The resource name used in events and messages. */
  readonly resource: 'memory' | 'ephemeral-storage' | 'inodes';
  readonly threshold: number;
  readonly available: number;
}

const SIGNALS: Readonly<Record<Signal, Pick<Shortage, 'pressure' | 'resource'>>> = {
  'memory.available': { pressure: 'MemoryPressure', resource: 'memory' },
  'nodefs.available': { pressure: 'DiskPressure', resource: 'ephemeral-storage' },
  'nodefs.inodesFree': { pressure: 'DiskPressure', resource: 'inodes' },
};

/**
 * The default hard eviction thresholds. The memory threshold is upstream's. For the disk, a percentage means little on
 * a host that is not a dedicated node, so the threshold is a fixed size: just enough space for pods and the API
 * server's store to keep writing.
 */
export const DEFAULT_EVICTION = 'memory.available<100Mi,nodefs.available<256Mi';

/**
 * Parses the format of the kubelet's `--eviction-hard`, e.g. `memory.available<100Mi,nodefs.available<10%`. '' means no
 * thresholds, and `100%` disables one threshold. Throws RangeError.
 */
export function parseThresholds(text: string): Threshold[] {
  return text
    .split(',')
    .filter((part) => part !== '')
    .flatMap((part) => {
      const [signal = '', ...rest] = part.split('<');
      const value = rest.join('<');
      if (!Object.hasOwn(SIGNALS, signal))
        throw new RangeError(
          `unknown eviction signal "${signal}"; valid signals are ${Object.keys(SIGNALS).join(', ')}`,
        );
      return value === '100%' ? [] : [{ signal: signal as Signal, limit: limitOf(value) }];
    });
}

function limitOf(value: string): Threshold['limit'] {
  if (!value.endsWith('%')) {
    const amount = quantityValue(parseQuantity(value));
    if (amount < 0) throw new RangeError(`the eviction threshold "${value}" must not be negative`);
    return { amount };
  }
  const percent = Number(value.slice(0, -1));
  if (value.trim() === '%' || !(percent >= 0 && percent < 100))
    throw new RangeError(`an eviction threshold must be a quantity or a percentage from 0% to 100%, not "${value}"`);
  return { percent };
}

/**
 * Returns the eviction thresholds that the node has fallen below. Memory is listed first, because it is the most
 * urgent.
 */
export function shortages(thresholds: readonly Threshold[], observed: Observation): Shortage[] {
  const met: Shortage[] = [];
  for (const { signal, limit } of thresholds) {
    const reading = observed[signal];
    if (reading === undefined) continue;
    const threshold = 'amount' in limit ? limit.amount : Math.floor((reading.capacity * limit.percent) / 100);
    if (reading.available < threshold)
      met.push({ signal, ...SIGNALS[signal], threshold, available: reading.available });
  }
  return met.sort((a, b) => Number(b.signal === 'memory.available') - Number(a.signal === 'memory.available'));
}

/** Formats an amount as upstream does: bytes with binary suffixes, inode counts with decimal ones. */
export function amountText(resource: Shortage['resource'], amount: number): string {
  return formatQuantity(quantityOf(Math.floor(amount), resource === 'inodes' ? 'DecimalSI' : 'BinarySI'));
}
