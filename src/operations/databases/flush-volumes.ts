import type { Peer, Session } from './driver.ts';
import { shell } from './shell/script.ts';

const FLUSH_TIMEOUT_MS = 120_000;
/** Only `sync -f` reports a write error, so plain `sync` is for images that lack the option. */
const FLUSH = 'if sync -f /dev/null 2>/dev/null; then sync -f "$@"; else sync; fi';

/**
 * Returns once the member's claims have on disk what its server has written. A server that never syncs would otherwise
 * lose a moved replica in a power cut, after its source has been deleted.
 */
export async function flushVolumes(session: Session, member: Peer): Promise<void> {
  const claims = member.pod.spec.volumes?.filter((volume) => 'persistentVolumeClaim' in volume) ?? [];
  const mounts = member.container.volumeMounts?.filter(({ name }) => claims.some((each) => each.name === name)) ?? [];
  const paths = mounts.map(({ mountPath }) => mountPath);
  await session.exec(member, shell([FLUSH], ...paths), { timeoutMs: FLUSH_TIMEOUT_MS });
}
