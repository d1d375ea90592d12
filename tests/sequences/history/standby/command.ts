// Runs a command against one or two clusters and the store, and injects a fault at one of its writes to any of them.
import { sleep } from '../../../../src/base/clock.ts';
import { Process } from '../../process.ts';
import { sharedViewOf } from './store.ts';

const NEVER = new Promise(() => {});

/**
 * `call` gets the store, and a context for each cluster. The command counts as completed when it reports the step
 * `endsAt`, because it would go on to wait for Jobs. `onWrite` is told whether the fault has struck. Each listing of
 * the store takes `listMs`.
 */
export async function runCommand({ store, clock, clients }, clusters, step, call, { endsAt, onWrite, listMs } = {}) {
  const { kind, at, isOfStore } = step.fault ?? {};
  let [writes, hasStruck, hasEnded, error] = [0, false, false, undefined];
  const kill = () => {
    for (const each of processes) each.kill();
  };
  const count = async (isStore) => {
    clients.write();
    const strikes = (isStore || !isOfStore) && ++writes === at;
    hasStruck ||= strikes;
    if (strikes && kind === 'kill') kill();
    await onWrite?.(hasStruck);
    if (strikes && kind === 'lost-response') throw new Error('the connection was reset');
  };
  const processes = clusters.map((cluster) => new Process(cluster, step, () => count(false)));
  const [first, second] = processes;
  const reach = async () => {
    if (first.isKilled) await NEVER;
    if (hasStruck && kind === 'store-fails') throw new Error('the store is gone');
  };
  const view = sharedViewOf(store, clock, {
    beforeList: listMs ? () => sleep(clock, listMs).then(reach) : reach,
    beforeWrite: () => reach().then(() => count(true).then(reach)),
    afterClaim: () => count(true).then(reach),
  });
  let other = null;
  second?.run((context) => {
    other = context;
    return NEVER;
  });
  const outcome = await first.run((context) => {
    const onProgress = (progress) => {
      context.onProgress(progress);
      if (progress.kind !== 'step' || progress.step !== endsAt) return;
      hasEnded = !first.isKilled;
      kill();
    };
    return call(view, { ...context, onProgress }, other).catch((thrown) => {
      error = thrown;
      throw thrown;
    });
  });
  const status = hasEnded ? 'completed' : outcome.status;
  return { ...outcome, status, error, hasStruck, failure: status === 'completed' ? undefined : first.output.at(-1) };
}
