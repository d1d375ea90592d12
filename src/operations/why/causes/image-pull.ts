import { cause } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { waitingFor } from '../../base/facts/pod-gates.ts';
import { type Fix, fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { shortName } from '../../base/subject.ts';
import { detail, shellQuote } from '../../base/text.ts';
import { templateFix } from '../fixes.ts';

const REASONS = [
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
  'SignatureValidationFailed',
];

/** With these waiting reasons the kubelet never contacts a registry, so adding pull credentials would not help. */
const NEVER_PULLED: readonly string[] = ['InvalidImageName', 'ErrImageNeverPull'];

/** What a Perdure node reports when it is not allowed to contact the registry. */
const LOCAL_ONLY = /in the local store/;

/** A container's image cannot be pulled. */
export const imagePull = cause({
  id: 'image-pull',
  kind: 'Pod',
  applies(pod, world) {
    const waiting = waitingFor(pod, world, REASONS);
    if (waiting === null) return null;
    const { namespace = '', name = '', uid } = pod.metadata;
    const { spec } = waiting.view;
    const events = world.events('Pod', namespace, name, uid);
    const prefix = `Failed to pull image "${spec.image}": `;
    const failure = events.find((each) => each.reason === 'Failed' && each.message.startsWith(prefix));
    const secrets = events.find((each) => each.reason === 'FailedToRetrieveImagePullSecret');
    const error =
      failure?.message.slice(prefix.length) ?? waiting.message.replace(/^Back-off pulling image "[^"]*"(: )?/, '');
    return {
      severity: 'blocks',
      says: reason(
        'ImagePullFailed',
        {
          container: spec.name,
          image: spec.image,
          reason: waiting.reason,
          message: world.quoteInline(error),
          pullSecretMessage: secrets && world.quoteInline(secrets.message),
        },
        (p) =>
          `container ${p.container} cannot pull image ${p.image} (${p.reason})${detail(p.message)}${p.pullSecretMessage === undefined ? '' : `; ${p.pullSecretMessage}`}`,
      ),
      rule: {
        text:
          waiting.reason === 'ErrImageNeverPull'
            ? 'With imagePullPolicy Never, the image must already be on the node.'
            : 'The kubelet retries a pull with a backoff that doubles from 10 s to 5 min.',
        source: 'spec.containers[].image, imagePullPolicy',
      },
      ways: [
        ...templateFix(pod, world, 'correct the image', (workload) =>
          kubectl(namespace, 'set', 'image', shortName(workload), `${spec.name}=IMAGE`),
        ),
        ...(LOCAL_ONLY.test(error)
          ? [
              fix(
                'load the image under the name that the pod uses',
                `perdure image load FILE --name ${shellQuote(spec.image ?? '')}`,
              ),
            ]
          : []),
        ...(NEVER_PULLED.includes(waiting.reason) || LOCAL_ONLY.test(error) ? [] : [pullSecretFix(pod)]),
      ],
    };
  },
});

/**
 * Builds the fix that adds a pull Secret to the pod's ServiceAccount. The pod must be recreated too, because a pod gets
 * its ServiceAccount's pull Secrets only at creation.
 */
function pullSecretFix(pod: Pod): Fix {
  const { namespace = '', name = '' } = pod.metadata;
  const account = pod.spec.serviceAccountName ?? 'default';
  const credentials = ['--docker-server=REGISTRY', '--docker-username=USER', '--docker-password=PASSWORD'];
  return fix(`add a pull secret to ServiceAccount ${account}, then recreate ${name} so that it gets the secret`, [
    kubectl(namespace, 'create', 'secret', 'docker-registry', 'NAME', ...credentials),
    kubectl(namespace, 'patch', 'serviceaccount', account, '-p', '{"imagePullSecrets":[{"name":"NAME"}]}'),
    deletePod(namespace, name),
  ]);
}
