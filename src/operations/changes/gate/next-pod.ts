// Checks whether a running member's pod could be recreated and scheduled.
import { CONFIG_MAPS, NODES, PODS, SECRETS, SERVICE_ACCOUNTS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { nullIfMissing, unlessForbidden } from '../../backup/manifests.ts';
import { deniedAmong, permissions } from '../../backup/permissions.ts';
import { isRejection } from '../../backup/pods/admit.ts';
import { volumesOf } from '../../backup/proof/volumes.ts';
import { nameOf } from '../../backup/swap/objects.ts';
import { claimsIn, volumeOf } from '../../backup/swap/rebind.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import { referencesOf } from '../../base/facts/references.ts';
import { selects } from '../../base/facts/selects.ts';
import { tolerates } from '../../base/facts/toleration-facts.ts';
import type { Node, Pod, StatefulSet } from '../../base/observed.ts';
import type { Run } from '../change.ts';
import { affinitiesOf, nodesWithin } from '../volumes/placement.ts';

const RESOURCES = { ConfigMap: CONFIG_MAPS, Secret: SECRETS, ServiceAccount: SERVICE_ACCOUNTS };
const CORDON = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' } as const;

export async function missingReference(
  { context, options: { namespace } }: Run,
  set: StatefulSet,
): Promise<string | undefined> {
  for (const { kind, name, key } of referencesOf(set as unknown as KubeObject).filter(({ optional }) => !optional)) {
    const found = await context.client
      .get<KubeObject>({ ...RESOURCES[kind], namespace }, name)
      .catch((error: unknown) => (isStatus(error, 'Forbidden') ? undefined : nullIfMissing(error)));
    if (found === undefined)
      context.warn(`you may not read ${kind} ${name}, so it is not known whether a new pod can start`);
    else if (found === null) return `a new pod needs ${kind} ${name}, which does not exist`;
    else if (key !== undefined && !Object.hasOwn({ ...(found.data as object), ...(found.binaryData as object) }, key))
      return `a new pod needs the key ${key} of ${kind} ${name}, which does not exist`;
  }
  return undefined;
}

export async function podRejection(
  { context, options: { namespace } }: Run,
  set: StatefulSet,
  name: string,
): Promise<string | undefined> {
  const pods = { ...PODS, namespace };
  if ((await deniedAmong(context, permissions(pods, 'create'))) !== undefined) {
    context.warn('you may not create pods, so it is not known whether admission accepts a new one');
    return undefined;
  }
  const { metadata, spec } = set.spec.template;
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name },
    spec: { ...spec, volumes: volumesOf(set, name) },
  };
  // The old pod still exists, so the dry run may conflict with its name or exceed a quota. Ignore both errors. The API
  // server checks the name last, so a name conflict means that the pod passed admission.
  const error = await context.client.create(pods, pod as KubeObject, { dryRun: true }).catch((each: unknown) => each);
  return isRejection(error) && !error.message.includes('exceeded quota')
    ? `a new pod would be rejected: ${error.message}`
    : undefined;
}

/**
 * Returns a message if no node could run the member's next pod. Only cordons, taints, the node selector and node
 * affinity are considered. The check is skipped if the user may not list nodes.
 */
export async function lackOfNode(
  { context, options: { namespace } }: Run,
  set: StatefulSet,
  pod: Pod,
): Promise<string | undefined> {
  const nodes = (await context.client.list<KubeObject>(NODES).catch(unlessForbidden))?.items;
  const { spec } = set.spec.template;
  if (nodes === undefined) context.warn('you may not list nodes, so it is not known whether one accepts a new pod');
  if (nodes === undefined || spec.nodeName) return undefined;
  const claims = (await claimsIn(context, namespace)).filter((each) => claimNames(pod).includes(nameOf(each)));
  const volumes = await Promise.all(claims.map((each) => volumeOf(context, each).catch(unlessForbidden)));
  const affinity = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const admits = ({ metadata, spec: node }: Node): boolean =>
    selects({ matchLabels: spec.nodeSelector ?? {} }, metadata.labels) &&
    [...(node?.taints ?? []), ...(node?.unschedulable ? [CORDON] : [])].every(
      (taint) => taint.effect === 'PreferNoSchedule' || tolerates(pod, taint) || tolerates({ ...pod, spec }, taint),
    );
  const candidates = nodesWithin([affinitiesOf(volumes), affinity].flat(), nodes) as unknown as readonly Node[];
  return candidates.some(admits) ? undefined : `no node that ${nameOf(pod)} and its volumes can use accepts new pods`;
}
