import { HOST_PATH_NOT_ALLOWED } from '../../../api/shared/host-path.ts';
import { cause } from '../../base/cause.ts';
import { failedMount } from '../../base/facts/mounts.ts';
import { isPerdure } from '../../base/facts/node-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { risk } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed, plural } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { editCommand, restartPerdure, templateFix } from '../fixes.ts';

/**
 * Whether a pod's mount failed because Perdure has hostPath volumes disabled. The node agent's event is checked,
 * because a hostPath volume can fail to mount for other reasons too.
 */
export const isHostPathDisabled = (pod: Pod, world: World): boolean =>
  isPerdure(world) && failedMount(pod, world)?.message.includes(HOST_PATH_NOT_ALLOWED) === true;

/** Perdure was started without `--allow-host-path`. */
export const hostPathDisabled = cause({
  id: 'host-path-disabled',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || !isHostPathDisabled(pod, world)) return null;
    const volumes = (pod.spec.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined).map(({ name }) => name);
    return {
      severity: 'blocks',
      says: reason(
        'HostPathDisabled',
        { volumes },
        (p) =>
          `Perdure was started without --allow-host-path, so it does not mount hostPath ${plural(p.volumes, 'volume')} ${listed(p.volumes)}`,
      ),
      rule: {
        text: "A hostPath volume exposes the host's files to a pod, so Perdure allows it only on request.",
        source: 'perdure up --allow-host-path',
      },
      ways: [
        { ...restartPerdure('--allow-host-path'), data: risk('any pod can then read and write files on the host') },
        ...templateFix(pod, world, 'replace the hostPath volume with a claim or an emptyDir', editCommand),
      ],
    };
  },
});
