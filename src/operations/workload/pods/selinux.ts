// On an SELinux node, the container runtime relabels a pod's volumes with that pod's level, even if it mounts them
// read-only. A pod that specifies no level gets a random one. A helper pod must therefore have the level of the pod that
// uses its claims, or it locks that pod out of its files.
import { Writable } from 'node:stream';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, unlessCancelled } from '../../base/context.ts';
import type { Container, Pod } from '../../base/observed.ts';
import { podsIn, usersOf } from './claims.ts';
import SCRIPT from './selinux.sh?raw' with { type: 'text' };

/** The part of a pod's `securityContext` that decides how its volumes are labelled. */
export interface Label {
  readonly seLinuxOptions: { readonly level?: string };
  readonly seLinuxChangePolicy?: string | undefined;
}

/** `none`: SELinux does not confine the container. */
export type Found = Label | 'none' | 'unknown';

/** Perdure's own runtimes label nothing. */
const OWN_RUNTIME = /^perdure-/;
/** A context such as `system_u:system_r:container_t:s0:c12,c34`. Privileged containers have no categories. */
const CONFINED = /^\w+:\w+:\w+:(s\d+:c\d+(?:[,.]c\d+)*)/;

function parseLabel(output: string): Found {
  if (!output.endsWith('\nend\n')) return 'unknown';
  const level = CONFINED.exec(output)?.[1];
  // The pod specifies no level, so its volumes were not mounted with one. A second mount must not ask for that.
  return level === undefined ? 'none' : { seLinuxOptions: { level }, seLinuxChangePolicy: 'Recursive' };
}

export async function readLabel(
  { client, signal }: Context,
  place: { readonly namespace: string; readonly pod: string; readonly container: string },
): Promise<Found> {
  let printed = '';
  const output = new Writable({
    write(chunk: Buffer, _, done) {
      printed += chunk.toString();
      done();
    },
  });
  const command = ['sh', '-c', SCRIPT];
  // A container without a shell or a label prints nothing.
  await unlessCancelled(
    signal,
    client.exec({ ...place, command }, { output, signal }).catch(() => {}),
  );
  return parseLabel(printed);
}

async function labelOf(context: Context, { metadata, spec, status }: Pod, claims: readonly string[]): Promise<Found> {
  const { namespace = '', name: pod = '' } = metadata;
  const volumes = (spec.volumes ?? []).filter((each) => claims.includes(each.persistentVolumeClaim?.claimName ?? ''));
  const statuses = [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])];
  const isAtRisk = ({ name, volumeMounts = [] }: Container): boolean =>
    volumeMounts.some((mount) => volumes.some((volume) => volume.name === mount.name)) &&
    statuses.some((each) => each.name === name && each.state?.running && !OWN_RUNTIME.test(each.containerID ?? ''));
  const found: Found[] = [];
  for (const { name, securityContext } of [...spec.containers, ...(spec.initContainers ?? [])].filter(isAtRisk)) {
    const seLinuxOptions = { ...spec.securityContext?.seLinuxOptions, ...securityContext?.seLinuxOptions };
    if (seLinuxOptions.level) return { seLinuxOptions, seLinuxChangePolicy: spec.securityContext?.seLinuxChangePolicy };
    const label = await readLabel(context, { namespace, pod, container: name });
    if (typeof label === 'object') return label;
    found.push(label);
  }
  return found.includes('unknown') ? 'unknown' : 'none';
}

/** Finds the label that the running users of these claims need. If it is `unknown`, `user` is such a pod. */
export async function labelOfUsers(
  context: Context,
  namespace: string,
  claims: readonly string[],
): Promise<{ readonly label: Found; readonly user?: Pod }> {
  const pods = claims.length === 0 ? [] : await podsIn(context, namespace);
  let unread: Pod | undefined;
  for (const user of new Set(claims.flatMap((claim) => usersOf(claim, pods)))) {
    const label = await labelOf(context, user, claims);
    if (typeof label === 'object') return { label };
    if (label === 'unknown') unread = user;
  }
  return unread === undefined ? { label: 'none' } : { label: 'unknown', user: unread };
}

export function withLabel(pod: KubeObject, label: Found): KubeObject {
  if (typeof label !== 'object') return pod;
  const copy = structuredClone(pod);
  const { securityContext, containers, initContainers = [] } = copy.spec;
  const seLinuxOptions = { ...securityContext?.seLinuxOptions, ...label.seLinuxOptions };
  copy.spec.securityContext = { ...securityContext, ...label, seLinuxOptions };
  // A container's options replace those of the pod.
  for (const each of [...containers, ...initContainers])
    if (each.securityContext?.seLinuxOptions) Object.assign(each.securityContext.seLinuxOptions, label.seLinuxOptions);
  return copy;
}
