import type { Client } from '../../client/client.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isHeldClaim } from '../base/standby.ts';

/** Whether a StatefulSet's first claim is seen to be a placeholder, because its database leads in another cluster. */
export async function isHeld(client: Client, set: KubeObject | undefined): Promise<boolean> {
  const template = set?.spec.volumeClaimTemplates?.[0]?.metadata.name;
  if (set === undefined || template === undefined || set.status?.readyReplicas > 0) return false;
  const { namespace = '', name } = set.metadata;
  return (
    client
      .get<KubeObject>(
        { ...PERSISTENT_VOLUME_CLAIMS, namespace },
        `${template}-${name}-${set.spec.ordinals?.start ?? 0}`,
      )
      // The Jobs then report what is wrong.
      .then(isHeldClaim, () => false)
  );
}
