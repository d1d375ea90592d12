import { controllerOf } from '../../../client/meta.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { selectedBy } from '../../base/facts/service-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed, namesOf, plural } from '../../base/text.ts';

/** A Job's pods carry the labels of a workload, so they receive a share of its traffic. */
export const serviceSelectsJobs = cause({
  id: 'service-selects-jobs',
  kind: 'Service',
  applies(service, world) {
    const pods = selectedBy(service, world);
    const strays = pods.filter((pod) => controllerOf(pod)?.kind === 'Job');
    if (strays.length === 0 || strays.length === pods.length) return null;
    const jobs = [...new Set(strays.map((pod) => controllerOf(pod)!.name))];
    return {
      severity: 'warning',
      says: reason(
        'ServiceSelectsJobPods',
        { pods: namesOf(strays), jobs },
        (p) =>
          `the Service also selects ${listed(p.pods)} of ${plural(p.jobs, 'Job')} ${listed(p.jobs)}, so some connections may go there`,
      ),
      rule: {
        text: 'A Service routes to every Ready pod that matches its selector, whichever workload owns it.',
        source: 'spec.selector',
      },
      ways: [
        fix(
          'find a label that tells the pods apart, and add it to the selector',
          kubectl(service.metadata.namespace, 'get', 'pods', '--show-labels'),
        ),
      ],
    };
  },
});
