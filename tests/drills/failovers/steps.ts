// Reads from the journals how far the promotions have got.
import { CONFIG_MAPS } from '../../../src/client/resources.ts';
import type { FaultyCluster } from '../../rig/failover/cluster.ts';
import type { ArmedDatabase } from '../../rig/failover/database.ts';

/** `swapped` is the rest of the phase `committed`, in which the new leader starts. */
export const STEPS = ['preparing', 'prepared', 'committed', 'swapped'] as const;
export type Step = (typeof STEPS)[number];

const JOURNAL = { fieldSelector: 'metadata.name=perdure-change-postgres' };
const TIMEOUT_MS = 180_000;

function stepOf(journal): Step | undefined {
  const { replacement, keptVolumes = [] } = JSON.parse(journal.data.record);
  return replacement?.phase === 'committed' && keptVolumes.length > 0 ? 'swapped' : replacement?.phase;
}

/**
 * Resolves once half of the databases have reached the step, with the step at which each of them then is. A step can
 * last less than a second, so this watches.
 */
export async function untilStep({ client }: FaultyCluster, databases: readonly ArmedDatabase[], wanted: Step) {
  const { items, resourceVersion } = await client.list(CONFIG_MAPS, JOURNAL);
  const steps = new Map<string, Step | undefined>(databases.map(({ namespace }) => [namespace, undefined]));
  let stop = (): void => {};
  let timer: NodeJS.Timeout | undefined;
  await new Promise<void>((resolve, reject) => {
    const see = (journals): void => {
      for (const journal of journals) {
        const { namespace } = journal.metadata;
        if (steps.has(namespace)) steps.set(namespace, stepOf(journal) ?? steps.get(namespace));
      }
      const reached = [...steps.values()].filter((step) => STEPS.indexOf(step!) >= STEPS.indexOf(wanted));
      if (reached.length >= databases.length / 2) resolve();
    };
    see(items);
    const onEvents = (events): void => see(events.flatMap(({ object }) => object ?? []));
    stop = client.watch(CONFIG_MAPS, { ...JOURNAL, resourceVersion }, { onEvents, onEnd: reject });
    timer = setTimeout(() => reject(new Error(`the promotions did not reach the step ${wanted}`)), TIMEOUT_MS);
  }).finally(() => {
    stop();
    clearTimeout(timer);
  });
  return [...steps.values()].map((step) => step ?? 'unnoticed');
}
