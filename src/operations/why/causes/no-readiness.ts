import { cause } from '../../base/cause.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { editCommand } from '../fixes.ts';

/** Without a readiness probe, a rollout restarts the next member while the previous member is still recovering. */
export const noReadiness = cause({
  id: 'no-readiness',
  kind: 'StatefulSet',
  applies(set) {
    const { containers } = set.spec.template.spec;
    if ((set.spec.replicas ?? 1) < 2 || containers.some(({ readinessProbe }) => readinessProbe !== undefined))
      return null;
    return {
      severity: 'risk',
      says: reason(
        'NoReadinessProbe',
        {},
        () =>
          'no container has a readiness probe, so a rollout restarts the next member while the previous one is still recovering',
      ),
      rule: {
        text: 'Rollouts, budgets and Services rely on readiness. Without a probe, a container is ready as soon as its process starts.',
        source: 'spec.template.spec.containers[].readinessProbe',
      },
      ways: [
        fix(
          'add a readiness probe that checks whether the member can serve requests',
          editCommand(subjectOf('StatefulSet', set)),
        ),
      ],
    };
  },
});
