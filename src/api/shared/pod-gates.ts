import type { GatedFields } from '../../schema/gated-fields.ts';
import { gated } from '../../schema/gated-fields.ts';

/** Returns the feature-gated fields of a pod spec. `spec` is the dotted path of the pod spec within its object. */
export function podSpecGates(spec: string): readonly GatedFields[] {
  const containers = ['containers', 'initContainers', 'ephemeralContainers'];
  const projected = `${spec}.volumes.*.projected.sources.*`;
  return [
    {
      ...gated('ContainerStopSignals', ...containers.map((list) => `${spec}.${list}.*.lifecycle.stopSignal`)),
      dropsEmptyParent: true,
    },
    gated('ClusterTrustBundleProjection', `${projected}.clusterTrustBundle`),
    gated('PodCertificateRequest', `${projected}.podCertificate`),
    gated('GenericWorkload', `${spec}.schedulingGroup`),
  ];
}

export const TEMPLATE_GATES = podSpecGates('spec.template.spec');
