import { expect, it } from 'vitest';
import { dropGatedFields } from '../../../schema/gated-fields.ts';
import type { Draft, FeatureGates } from '../../../schema/kind.ts';
import { pod } from '../pod.ts';

function prepared(gates: FeatureGates): Draft {
  const lifecycle = { stopSignal: 'SIGUSR1', preStop: { sleep: { seconds: 1 } } };
  const draft: Draft = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c', image: 'i', lifecycle: { ...lifecycle } }] },
  };
  dropGatedFields(pod.gatedFields!, gates, draft, null);
  return draft;
}

it('knows stop signals with their gate only', () => {
  expect(prepared({}).spec.containers[0].lifecycle).toEqual({ preStop: { sleep: { seconds: 1 } } });
  expect(prepared({ ContainerStopSignals: true }).spec.containers[0].lifecycle.stopSignal).toBe('SIGUSR1');
});
