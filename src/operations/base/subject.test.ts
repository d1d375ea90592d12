import { expect, it } from 'vitest';
import { parseSubject } from './subject.ts';

it.each([
  ['sts/web', 'StatefulSet', 'shop'],
  ['StatefulSet/web', 'StatefulSet', 'shop'],
  ['statefulsets.apps/web', 'StatefulSet', 'shop'],
  ['po/web', 'Pod', 'shop'],
  ['pvc/web', 'PersistentVolumeClaim', 'shop'],
  ['pdb/web', 'PodDisruptionBudget', 'shop'],
  ['deployments.apps/web', 'Deployment', 'shop'],
  ['cj/web', 'CronJob', 'shop'],
  ['namespace/web', 'Namespace', ''],
  ['no/web', 'Node', ''],
])('%s', (text, kind, namespace) => {
  expect(parseSubject(text, 'shop')).toEqual({ kind, namespace, name: 'web' });
});

it('lists the supported kinds in its errors', () => {
  expect(() => parseSubject('web', 'shop')).toThrow(
    '"web" is not KIND/NAME. Write, for example, sts/web. Supported kinds: sts, deploy, rs, ds, job, cronjob, pod, pvc, node, pdb, svc, ns.',
  );
  expect(() => parseSubject('secret/web', 'shop')).toThrow(
    'cannot explain kind "secret". Supported kinds: sts, deploy,',
  );
});
