import { bytesText } from '../../../base/bytes.ts';
import { quantityValue } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Pod } from '../../base/observed.ts';
import { shell } from '../../databases/shell/script.ts';
import { memberTransport } from '../../members/index.ts';
import { nameOf } from '../../workload/objects.ts';
import { type Run, refuse } from '../change.ts';

/**
 * The data may fill at most this percentage of the new volume, because a database does not start on a nearly full
 * volume.
 */
const MAX_PERCENT = 95;
const MEASURE_MS = 30_000;

export const whyTooFull = (claim: string, used: number, room: number): string | undefined =>
  100 * used > MAX_PERCENT * room
    ? `claim ${claim} holds ${bytesText(used)}, which would fill more than ${MAX_PERCENT}% of the ${bytesText(room)} on its new volume`
    : undefined;

/**
 * Checks that the member's data fits the new claim, so that a move can be refused while it is still being planned. If
 * the data cannot be measured in the member's pod, the check passes: the pod that copies the data measures it later.
 * @throws OperationError
 */
export async function checkFits({ context: { client, clock } }: Run, pod: Pod, claim: KubeObject): Promise<void> {
  const volume = pod.spec.volumes?.find(
    ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === nameOf(claim),
  );
  const [mount] = pod.spec.containers.flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts.flatMap(({ name, mountPath }) => (name === volume?.name ? { container, mountPath } : [])),
  );
  if (mount === undefined) return;
  const command = shell(['du -skx "$1" 2>/dev/null || :'], mount.mountPath);
  // Without a measurement, it is the copy that finds out whether the data fits.
  const printed = await memberTransport(client, clock)
    .exec(pod, mount.container, command, MEASURE_MS)
    .catch(() => '');
  const why = whyTooFull(
    nameOf(claim),
    1024 * Number.parseInt(printed, 10),
    quantityValue(claim.spec.resources.requests.storage),
  );
  if (why !== undefined) refuse(why);
}
