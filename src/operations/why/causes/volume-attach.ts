import { cause, type Found } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { usersOf } from '../../base/facts/claim-gates.ts';
import { isUnreachable, OUT_OF_SERVICE } from '../../base/facts/node-facts.ts';
import { claimsOf } from '../../base/facts/pod-facts.ts';
import { isLive } from '../../base/facts/pod-gates.ts';
import { fix, risk } from '../../base/finding.ts';
import type { PersistentVolumeClaim, Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { describeFix, recreateStrategyFix } from '../fixes.ts';

/** After this long, Kubernetes detaches a volume from a lost node without the kubelet confirming the unmount. */
const FORCE_DETACH_MS = 360_000;

const RULE = {
  text: 'A ReadWriteOnce volume is attached to one node at a time, and detached once that node has unmounted it. It is force detached after 6 minutes if the node is not ready, or at once if the node is marked out of service.',
  source: 'spec.accessModes, KEP-2268',
};

const STILL_MOUNTED_RISK = risk('if the old node is still running, two nodes write to the same volume');

type Volume = { readonly volume: string; readonly claim: string | undefined };

const volumeText = ({ volume, claim }: Volume): string =>
  `volume ${volume}${claim === undefined ? '' : ` (claim ${claim})`}`;

/** The volume cannot be attached, or is still attached to another node. */
export const volumeAttach = cause({
  id: 'volume-attach',
  kind: 'Pod',
  applies(pod, world) {
    if (!isLive(pod, world) || pod.status.phase !== 'Pending') return null;
    const { namespace = '', name = '', uid } = pod.metadata;
    const event = world
      .events('Pod', namespace, name, uid)
      .find((each) => each.reason === 'FailedAttachVolume' || each.reason === 'SuccessfulAttachVolume');
    if (event?.reason !== 'FailedAttachVolume') return null;
    const volumeName = /for volume "([^"]+)"/.exec(event.message)?.[1] ?? '';
    const claim = claimsOf(pod, world).find(({ spec }) => spec.volumeName === volumeName);
    const volume = { volume: volumeName, claim: claim?.metadata.name };
    if (event.message.startsWith('Multi-Attach'))
      return heldByPod(pod, claim, volume, world) ?? heldByNode(pod, volume, world);
    return {
      severity: 'blocks',
      says: reason(
        'AttachFailed',
        { ...volume, node: pod.spec.nodeName, message: world.quoteInline(event.message.replace(/^.*? : /, '')) },
        (p) => `${volumeText(p)} cannot be attached to node ${p.node}: ${p.message}`,
      ),
      rule: { text: 'A failed attachment is retried with backoff.', source: 'VolumeAttachment status.attachError' },
      ways: [fix('list the attachments', kubectl(undefined, 'get', 'volumeattachments'))],
    };
  },
});

/** Another pod on a healthy node is using the volume, and is not about to stop. */
function heldByPod(pod: Pod, claim: PersistentVolumeClaim | undefined, volume: Volume, world: World): Found | null {
  const holders = (claim === undefined ? [] : usersOf(claim, world)).filter(
    (other) => other.spec.nodeName !== pod.spec.nodeName && isLive(other, world),
  );
  const holder = holders.find(({ status }) => status.phase === 'Running');
  if (holder === undefined) return null;
  const recreate = recreateStrategyFix(pod, holders, world);
  return {
    severity: 'blocks',
    says: reason(
      'VolumeInUseByPod',
      { ...volume, pod: holder.metadata.name, node: holder.spec.nodeName },
      (p) => `Multi-Attach error: ${volumeText(p)} is in use by pod ${p.pod} on node ${p.node}`,
    ),
    rule: RULE,
    ways:
      recreate.length > 0
        ? recreate
        : [describeFix(subjectOf('Pod', holder), 'stop the other pod, or run both on the same node')],
  };
}

function heldByNode(pod: Pod, volume: Volume, world: World): Found {
  const attachment = world.observed.attachments.find(
    ({ spec }) => spec.source.persistentVolumeName === volume.volume && spec.nodeName !== pod.spec.nodeName,
  );
  const nodeName = attachment?.spec.nodeName;
  const node = world.node(nodeName);
  if (attachment !== undefined && node === undefined && world.sees('nodes'))
    return {
      severity: 'waits',
      says: reason(
        'VolumeAttachedToDeletedNode',
        { ...volume, node: nodeName, remainingMs: Math.max(0, FORCE_DETACH_MS - world.age(pod)) },
        (p) =>
          `${volumeText(p)} is still attached to the deleted node ${p.node}${p.remainingMs > 0 ? `; it will be force detached in about ${ageText(p.remainingMs)}` : ''}`,
      ),
      rule: {
        text: 'A deleted node cannot confirm that it has unmounted its volumes. They are force detached 6 minutes after their last pod there is gone.',
        source: 'attach-detach controller, maxWaitForUnmountDuration',
      },
      ways: [
        fix(
          'if that node is certainly powered off, detach the volume now',
          kubectl(undefined, 'delete', 'volumeattachment', attachment.metadata.name ?? ''),
          STILL_MOUNTED_RISK,
        ),
      ],
    };
  const unreachable = node !== undefined && isUnreachable(node);
  return {
    severity: unreachable ? 'follows' : 'waits',
    says: reason(
      'VolumeAttachedElsewhere',
      { ...volume, node: nodeName, unreachable },
      (p) =>
        `${volumeText(p)} is still attached to ${p.node === undefined ? 'another node' : `node ${p.node}`}${p.unreachable ? ', which is unreachable' : ''}`,
    ),
    rule: RULE,
    ways: unreachable
      ? [
          fix(
            'if that node is certainly powered off, mark it out of service',
            kubectl(undefined, 'taint', 'node', nodeName ?? '', `${OUT_OF_SERVICE}=nodeshutdown:NoExecute`),
            STILL_MOUNTED_RISK,
          ),
        ]
      : [],
    next: node === undefined ? [] : [subjectOf('Node', node)],
  };
}
