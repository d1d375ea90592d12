// The README's installation on a Perdure cluster, whose built-in controllers would otherwise do the operator's work.
import type { Site } from './site.ts';

const apiVersion = 'admissionregistration.k8s.io/v1';
const metadata = { name: 'no-built-in-controllers' };
const resourceRules = [
  { apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE', 'UPDATE', 'DELETE'], resources: ['*/*'] },
];
const expression = "!(request.userInfo.username in ['system:perdure-backup-schedule', 'system:perdure-data-policy'])";

export async function installStockOperator(site: Site): Promise<void> {
  const kube = site.in('default');
  await kube.apply(
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicy',
      metadata,
      spec: { matchConstraints: { resourceRules }, validations: [{ expression }] },
    },
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata,
      spec: { policyName: metadata.name, validationActions: ['Deny'] },
    },
  );
  await kube.ok(['delete', 'clusterrole', 'system:perdure:view-datapolicies']);
  await site.run('operator', 'install', '--base-image', 'node:22-slim');
}
