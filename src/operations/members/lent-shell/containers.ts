// The containers that lend a static BusyBox to a container without a shell. They put links to it into /dev/shm, which
// all containers of a pod share, and which is writable even with a read-only root.
import { IMAGES } from '../../base/images.ts';
import type { Container, Pod, StatefulSet } from '../../base/observed.ts';
import { compact } from '../../databases/shell/script.ts';
import lend from './lend.sh?raw' with { type: 'text' };
import link from './link.sh?raw' with { type: 'text' };

export const SHELL_IMAGE_ANNOTATION = 'perdure.dev/shell-image';
/** The user `nonroot` of distroless and Chainguard images. */
export const USUAL_USER = 65532;
export const LENDER = 'perdure-shell';
const SHARED = '/dev/shm';

export interface User {
  readonly runAsUser?: number | undefined;
  readonly runAsGroup?: number | undefined;
}

/** @throws Error if the workload has opted out */
export function shellImageOf(workload: Pick<StatefulSet, 'metadata'> | undefined): string {
  const image = workload?.metadata.annotations?.[SHELL_IMAGE_ANNOTATION]?.trim() || IMAGES.shell;
  if (image === 'none') throw new Error(`the annotation ${SHELL_IMAGE_ANNOTATION}=none forbids lending a shell`);
  return image;
}

export const linksOf = (container: string): string => `${SHARED}/.${LENDER}-${container}`;

/** The words to put before a command, so that it finds the lent programs after the image's own. */
export const launcherOf = (container: string): readonly string[] => [
  `${linksOf(container)}/sh`,
  '-c',
  `export PATH="$PATH:${linksOf(container)}"; exec "$@"`,
  'sh',
];

function lender(spec: Pod['spec'], target: Container, user: User, script: string, args: readonly string[]) {
  const mounts = (target.volumeMounts ?? []).filter(({ mountPath }) => mountPath.replace(/\/$/, '') === SHARED);
  if (spec.hostIPC && mounts.length === 0) throw new Error(`with hostIPC, ${SHARED} belongs to the node`);
  const { seLinuxOptions, seccompProfile, appArmorProfile, runAsNonRoot } = target.securityContext ?? {};
  return {
    // The kubelet reads $$ as one dollar sign.
    command: ['sh', '-ec', compact(link + script).replaceAll('$', () => '$$'), 'sh', linksOf(target.name), ...args],
    volumeMounts: mounts,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: {
      ...user,
      seLinuxOptions,
      seccompProfile,
      appArmorProfile,
      runAsNonRoot,
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
    },
  };
}

/** An ephemeral container for a running pod. It gets none of the target's variables or data. */
export const ephemeralLender = ({ spec }: Pod, target: Container, name: string, image: string, user: User): object => ({
  name,
  image,
  targetContainerName: target.name,
  ...lender(spec, target, user, lend, [spec.shareProcessNamespace || spec.hostPID ? '' : 'own']),
});

/** An init container for a pod of our own. It copies BusyBox to `scratch`, a volume that the target mounts too. */
export function initLender(
  workload: StatefulSet,
  target: Container,
  scratch: { readonly name: string; readonly mountPath: string },
): object {
  const { spec } = workload.spec.template;
  const { runAsNonRoot, runAsUser = runAsNonRoot ? USUAL_USER : undefined } = {
    ...spec.securityContext,
    ...target.securityContext,
  };
  const copy = 'cp -f /bin/busybox "$2"; link "$1" "$2"';
  const common = lender(spec, target, { runAsUser }, copy, [`${scratch.mountPath}/busybox`]);
  return {
    ...common,
    name: LENDER,
    image: shellImageOf(workload),
    resources: target.resources,
    volumeMounts: [...common.volumeMounts, scratch],
  };
}
