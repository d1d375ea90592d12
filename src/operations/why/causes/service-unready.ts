import { cause } from '../../base/cause.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import { selectedBy } from '../../base/facts/service-facts.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { counted } from '../../base/text.ts';

const MAX_EXPLAINED = 3;

/** The Service selects pods, but none is Ready. */
export const serviceUnready = cause({
  id: 'service-unready',
  kind: 'Service',
  applies(service, world) {
    const pods = selectedBy(service, world);
    if (pods.length === 0 || pods.some(isReady)) return null;
    const published = service.spec.publishNotReadyAddresses === true;
    return {
      severity: 'follows',
      says: reason(
        'NoReadyEndpoints',
        { pods: pods.length },
        (p) => `the Service selects ${counted(p.pods, 'pod')}, but none is Ready`,
      ),
      ...(!published && {
        rule: { text: 'A Service routes traffic only to Ready pods.', source: 'spec.publishNotReadyAddresses' },
      }),
      next: pods.slice(0, MAX_EXPLAINED).map((pod) => subjectOf('Pod', pod)),
    };
  },
});
