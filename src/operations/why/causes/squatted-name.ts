import { controllerOf } from '../../../client/meta.ts';
import { cause } from '../../base/cause.ts';
import { deletePod, kubectl } from '../../base/commands.ts';
import { missingMember } from '../../base/facts/creation.ts';
import { claimNames, isTerminating } from '../../base/facts/pod-facts.ts';
import { selects } from '../../base/facts/selects.ts';
import { type SetFacts, setFacts } from '../../base/facts/set-facts.ts';
import { fix, keepsData, risk } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { type Reason, reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';

/** A pod that the StatefulSet does not own has the name of one of its members. */
export const squattedName = cause({
  id: 'squatted-name',
  kind: 'StatefulSet',
  applies(set, world) {
    const facts = setFacts(set, world);
    const name = missingMember(facts, world)?.name;
    const pod = name === undefined ? undefined : world.pod(facts.namespace, name);
    if (name === undefined || pod === undefined) return null;
    const owner = controllerOf(pod);
    const isAdoptable = selects(set.spec.selector, pod.metadata.labels) && !isTerminating(pod);
    if (owner === undefined && isAdoptable) return null;
    return {
      severity: isTerminating(pod) ? 'follows' : 'blocks',
      says: reasonOf(pod, facts),
      rule: {
        text: 'A StatefulSet never touches a pod that it does not own. It keeps trying to create its own, with a backoff of up to 1000 s, and records no event.',
        source: 'metadata.ownerReferences (controller)',
      },
      ways: [
        fix('inspect the pod', kubectl(facts.namespace, 'get', 'pod', name, '-o', 'yaml')),
        fix(
          'delete the pod if it is not needed',
          deletePod(facts.namespace, name),
          claimNames(pod).length === 0 ? risk('anything that pod stores outside a volume is lost') : keepsData,
        ),
      ],
      next: isTerminating(pod) ? [subjectOf('Pod', pod)] : [],
    };
  },
});

function reasonOf(found: Pod, facts: SetFacts): Reason {
  const pod = found.metadata.name;
  const owner = controllerOf(found);
  if (owner === undefined)
    return reason(
      'PodNameTakenByBarePod',
      { pod },
      (p) => `pod ${p.pod} already exists, has no controller and cannot be adopted`,
    );
  const params = { pod, kind: owner.kind, name: owner.name, uid: owner.uid };
  return owner.kind === 'StatefulSet' && owner.name === facts.name
    ? reason(
        'PodNameTakenByPredecessor',
        params,
        (p) => `pod ${p.pod} already exists and belongs to an earlier StatefulSet ${p.name} (UID ${p.uid})`,
      )
    : reason('PodNameTaken', params, (p) => `pod ${p.pod} already exists and belongs to ${p.kind} ${p.name}`);
}
