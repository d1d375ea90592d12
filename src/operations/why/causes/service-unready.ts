import { cause } from '../../base/cause.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import { selectedBy } from '../../base/facts/service-facts.ts';
import { subjectOf } from '../../base/subject.ts';
import { counted } from '../../base/text.ts';

const MOST_SHOWN = 3;

/** All pods behind the service are there, and none is Ready. */
export const serviceUnready = cause({
  id: 'service-unready',
  kind: 'Service',
  applies(service, world) {
    const pods = selectedBy(service, world);
    if (pods.length === 0 || pods.some(isReady) || service.spec.publishNotReadyAddresses === true) return null;
    return {
      severity: 'follows',
      says: `none of the ${counted(pods.length, 'pod')} it selects is Ready`,
      rule: { text: 'A service leads to pods that are Ready.', source: 'spec.publishNotReadyAddresses' },
      next: pods.slice(0, MOST_SHOWN).map((pod) => subjectOf('Pod', pod)),
    };
  },
});
