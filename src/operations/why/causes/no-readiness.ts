import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { fix } from '../../base/finding.ts';

/** Nobody asks the members whether they can serve: a rollout takes the next one down while the last still recovers. */
export const noReadiness = cause({
  id: 'no-readiness',
  kind: 'StatefulSet',
  applies(set) {
    const { containers } = set.spec.template.spec;
    if ((set.spec.replicas ?? 1) < 2 || containers.some(({ readinessProbe }) => readinessProbe !== undefined))
      return null;
    return {
      severity: 'risk',
      says: 'no container has a readiness probe: a member counts as Ready as soon as its process runs, and a rollout goes on to the next while it still recovers',
      rule: {
        text: 'Rollouts, budgets and services go by readiness; without a probe that is the running process.',
        source: 'spec.template.spec.containers[].readinessProbe',
      },
      ways: [
        fix(
          'add a probe that asks whether the member serves',
          kubectl(set.metadata.namespace, 'edit', 'sts', set.metadata.name ?? ''),
        ),
      ],
    };
  },
});
