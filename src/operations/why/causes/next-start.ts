import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { causeForKinds } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { referencesOf } from '../../base/facts/references.ts';
import { podsOfSubject, SERVING_KINDS } from '../../base/facts/workloads.ts';
import { fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed, namesOf } from '../../base/text.ts';
import type { World } from '../../base/world.ts';

const source = 'spec.containers[].env, envFrom; spec.volumes[].configMap, secret';

/**
 * Pairs each of an object's references, such as to a Secret, with the result of looking it up. References that were not
 * looked up are omitted.
 */
const resolved = (object: KubeObject, { observed }: World) =>
  referencesOf(object).flatMap((reference) => {
    const found = observed.referenced?.find(
      ({ kind, namespace, name }) =>
        kind === reference.kind && name === reference.name && namespace === object.metadata.namespace,
    );
    return found === undefined ? [] : [{ ...reference, ...found }];
  });

/** When the pod's oldest running container started; Infinity if none runs. */
const startOf = ({ status }: Pod): number =>
  Math.min(...(status.containerStatuses ?? []).map(({ state }) => parseTime(state?.running?.startedAt) || Infinity));

/** The pods run, but something that they need in order to start is gone. */
export const nextStartFails = causeForKinds([...SERVING_KINDS, 'Pod'], {
  id: 'next-start-fails',
  applies(object, world, subject) {
    const gone = resolved(object, world)
      .filter(({ optional, keys, key }) => !optional && (keys === null || (key !== undefined && !keys.includes(key))))
      .map(({ kind, name, key, keys }) => ({ kind, name, key: keys === null ? undefined : key }));
    const missing = [...new Map(gone.map((each) => [JSON.stringify(each), each])).values()];
    // Report nothing if no pod is running. The `config-missing` cause reports pods that already fail to start.
    if (missing.length === 0 || podsOfSubject(subject, world).every((pod) => startOf(pod) === Infinity)) return null;
    return {
      severity: 'risk',
      says: reason(
        'RequiredObjectMissing',
        { missing },
        (p) =>
          `the next start will fail: ${listed(p.missing.map(({ kind, name, key }) => `${kind} ${name} ${key === undefined ? 'does not exist' : `has no key ${key}`}`))}`,
      ),
      rule: {
        text: 'A running container keeps what it was started with. After a crash, a drain or a rollout, it needs the objects again.',
        source,
      },
      ways: [
        fix(
          'restore what is missing, with its original values, before any pod restarts',
          kubectl(subject.namespace, 'apply', '-f', 'FILE'),
        ),
      ],
    };
  },
});

/** A restarted pod would get different settings or credentials from the pods that are still running. */
export const configChanged = causeForKinds(['StatefulSet', 'Pod'], {
  id: 'config-changed',
  applies(_, world, subject) {
    const changedFor = (pod: Pod) => resolved(pod, world).filter(({ writtenAt = 0 }) => writtenAt > startOf(pod));
    const pods = podsOfSubject(subject, world).filter((pod) => changedFor(pod).length > 0);
    if (pods.length === 0) return null;
    const objects = [...new Set(pods.flatMap(changedFor).map(({ kind, name }) => `${kind} ${name}`))];
    return {
      severity: 'risk',
      says: reason(
        'ConfigChangedSinceStart',
        { objects, pods: namesOf(pods) },
        (p) =>
          `${listed(p.objects)} changed after ${listed(p.pods)} started; a restarted pod may get values that its peers or its data do not match`,
      ),
      rule: {
        text: 'Variables, and most configuration files, are read only when a container starts. Changing a Secret does not change the password inside a database; perdure rotate changes both, if the Secret has the current one.',
        source,
      },
    };
  },
});
