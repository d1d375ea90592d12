import { cause } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { setOf } from '../../base/facts/owner.ts';
import { waitingFor } from '../../base/facts/pod-gates.ts';
import { type Fix, fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { shortened } from '../../base/text.ts';
import { changedTemplate } from '../changed-template.ts';

const REASONS = [
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
  'SignatureValidationFailed',
];

/** Nobody is asked for such an image. */
const NO_ACCESS_HELPS: readonly string[] = ['InvalidImageName', 'ErrImageNeverPull'];
/** Runtimes say at the end of their message what to do. */
const LONGEST_REASON = 600;

/** The image of a container cannot be had. */
export const imagePull = cause({
  id: 'image-pull',
  kind: 'Pod',
  applies(pod, world) {
    const waiting = waitingFor(pod, world, REASONS);
    if (waiting === null) return null;
    const { namespace = '', name = '' } = pod.metadata;
    const { spec } = waiting.view;
    const events = world.events('Pod', namespace, name, pod.metadata.uid);
    const pulled = events.find(
      ({ reason, message }) => reason === 'Failed' && message.startsWith('Failed to pull image'),
    );
    const secrets = events.find(({ reason }) => reason === 'FailedToRetrieveImagePullSecret');
    const said =
      pulled?.message.replace(/^Failed to pull image "[^"]*": /, '') ??
      waiting.message.replace(/^Back-off pulling image "[^"]*"(: )?/, '');
    const set = setOf(pod, world);
    const ways: Fix[] = [];
    if (set !== undefined)
      ways.push(
        changedTemplate(
          pod,
          set,
          'name an image that exists',
          kubectl(namespace, 'set', 'image', `sts/${set.metadata.name}`, `${spec.name}=IMAGE`),
        ),
      );
    if (!NO_ACCESS_HELPS.includes(waiting.reason)) ways.push(access(pod, set === undefined ? '' : 'or '));
    return {
      severity: 'blocks',
      says: `image ${spec.image} of ${spec.name} cannot be had (${waiting.reason})${said === '' ? '' : `: ${shortened(said, LONGEST_REASON)}`}${secrets === undefined ? '' : `; ${shortened(secrets.message)}`}`,
      rule: {
        text:
          waiting.reason === 'ErrImageNeverPull'
            ? 'With imagePullPolicy Never the image has to be on the node already.'
            : 'The node tries again with pauses that double from 10 s to 5 min.',
        source: 'spec.containers[].image, imagePullPolicy',
      },
      ways,
    };
  },
});

/** Pods take the secrets of their service account when they are made; one of a set is made anew. */
function access(pod: Pod, or: string): Fix {
  const { namespace = '', name = '' } = pod.metadata;
  const account = pod.spec.serviceAccountName ?? 'default';
  return fix(
    `${or}give its service account access to the registry, and delete ${name}: a pod has that from its creation`,
    [
      kubectl(
        namespace,
        'create',
        'secret',
        'docker-registry',
        'NAME',
        '--docker-server=REGISTRY',
        '--docker-username=USER',
        '--docker-password=PASSWORD',
      ),
      kubectl(namespace, 'patch', 'serviceaccount', account, '-p', '{"imagePullSecrets":[{"name":"NAME"}]}'),
      deletePod(namespace, name),
    ],
  );
}
