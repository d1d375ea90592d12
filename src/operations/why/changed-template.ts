import { deletePod } from '../base/commands.ts';
import { revisionLabel } from '../base/facts/pod-facts.ts';
import { type DataEffect, type Fix, fix, keepsData } from '../base/finding.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';

/**
 * A way out that changes the template for the sake of a pod that is not Ready. A rollout of a Parallel set replaces such
 * a pod; one with OrderedReady waits for it for ever, and OnDelete never replaces any: there it has to be deleted.
 */
export function changedTemplate(
  pod: Pod,
  set: StatefulSet,
  does: string,
  command: string,
  data: DataEffect = keepsData,
): Fix {
  const { podManagementPolicy, updateStrategy } = set.spec;
  const name = pod.metadata.name ?? '';
  if (podManagementPolicy === 'Parallel' && updateStrategy.type !== 'OnDelete' && revisionLabel(pod) !== '')
    return fix(`${does} (restarts the pods one by one)`, command, data);
  return fix(
    `${does}, and delete ${name}: the set does not replace a pod by itself that is not Ready`,
    [command, deletePod(pod.metadata.namespace ?? '', name)],
    data,
  );
}
