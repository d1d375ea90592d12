import { cause, type Found } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { containersOf, unreadyFor } from '../../base/facts/pod-facts.ts';
import { isLive, waitingFor } from '../../base/facts/pod-gates.ts';
import { fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { ageText } from '../../base/text.ts';
import type { World } from '../../base/world.ts';
import { describePod } from '../fixes.ts';

const NOT_FOUND = /(configmap|secret)s? "([^"]+)" not found/i;
const NO_KEY = /couldn't find key (\S+) in (ConfigMap|Secret) (\S+)/;
const NO_VOLUME_KEY = /references non-existent (?:config|secret) key: (\S+)/;

const RULE = {
  text: 'A container cannot start until the ConfigMaps, Secrets and keys that it references exist, unless they are marked optional. The kubelet keeps retrying.',
  source: 'spec.containers[].env, envFrom; spec.volumes[].configMap, secret',
};

const cannotStart = ({ unreadyMs }: { readonly unreadyMs: number }): string =>
  `the pod has been unable to start for ${ageText(unreadyMs)}`;

/** The kubelet cannot build a container's configuration, most often because a ConfigMap, Secret or key is missing. */
export const configMissing = cause({
  id: 'config-missing',
  kind: 'Pod',
  applies(pod, world) {
    const error = waitingFor(pod, world, ['CreateContainerConfigError'])?.message ?? mountError(pod, world);
    return error === null ? null : { severity: 'blocks', ...interpret(error, pod, world) };
  },
});

function interpret(error: string, pod: Pod, world: World): Omit<Found, 'severity'> {
  const { namespace = '' } = pod.metadata;
  const unreadyMs = unreadyFor(pod, world);
  const missing = NOT_FOUND.exec(error);
  if (missing !== null) {
    const kind = missing[1]!.toLowerCase() === 'secret' ? 'Secret' : 'ConfigMap';
    const name = missing[2]!;
    const what = kind === 'Secret' ? ['secret', 'generic'] : ['configmap'];
    return {
      says: reason(
        'ConfigNotFound',
        { unreadyMs, kind, name, namespace },
        (p) => `${cannotStart(p)}: ${p.kind} ${p.name} does not exist in namespace ${p.namespace}`,
      ),
      rule: RULE,
      ways: [fix(`create the ${kind}`, kubectl(namespace, 'create', ...what, name, '--from-literal=KEY=VALUE'))],
    };
  }
  const [, key, kind = '', path = ''] = NO_KEY.exec(error) ?? [];
  if (key !== undefined) {
    const name = path.replace(/^.*\//, '');
    return {
      says: reason(
        'ConfigKeyNotFound',
        { unreadyMs, kind, name, key },
        (p) => `${cannotStart(p)}: ${p.kind} ${p.name} has no key ${p.key}`,
      ),
      rule: RULE,
      ways: [fix('add the key', kubectl(namespace, 'edit', kind.toLowerCase(), name))],
    };
  }
  const ways = [describePod(pod)];
  const volumeKey = NO_VOLUME_KEY.exec(error)?.[1];
  if (volumeKey !== undefined) {
    const says = reason(
      'VolumeKeyNotFound',
      { unreadyMs, key: volumeKey },
      (p) => `${cannotStart(p)}: a volume references key ${p.key}, which its ConfigMap or Secret does not have`,
    );
    return { says, rule: RULE, ways };
  }
  const message = world.quoteInline(error);
  return {
    says: reason('ContainerConfigError', { unreadyMs, message }, (p) => `${cannotStart(p)}: ${p.message}`),
    ways,
  };
}

/**
 * Returns the message of a FailedMount event about a missing ConfigMap, Secret or key. The kubelet creates no container
 * until all volumes are mounted. If a container exists, the event is therefore out of date, and is ignored.
 */
function mountError(pod: Pod, world: World): string | null {
  if (!isLive(pod, world) || containersOf(pod).some(({ status }) => status?.containerID !== undefined)) return null;
  const event = world
    .events('Pod', pod.metadata.namespace, pod.metadata.name, pod.metadata.uid)
    .find(
      (each) => each.reason === 'FailedMount' && (NOT_FOUND.test(each.message) || NO_VOLUME_KEY.test(each.message)),
    );
  return event?.message ?? null;
}
