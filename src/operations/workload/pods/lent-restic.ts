// Gives a Job restic without an image of its own: an init container copies the static binary to the scratch volume.
import { RESTRICTED } from './helper-pod.ts';

/** Slim images have no CA certificates, and restic, unlike Node.js, has none built in. */
const LEND = `set -e
program=$(command -v restic) || { echo 'the image has no restic' >&2; exit 1; }
mkdir -p "$1/certs"
cp -f "$program" "$1/restic"
[ ! -e /etc/ssl/certs/ca-certificates.crt ] || cp -f /etc/ssl/certs/ca-certificates.crt "$1/certs"`;

interface Mount {
  readonly name: string;
  readonly mountPath: string;
}

const directoryOn = ({ mountPath }: Mount): string => `${mountPath}/lent`;

/** With the `resources` of the Job's container, it takes no more of a quota. */
export const resticLender = (image: string, scratch: Mount, resources: object | undefined): object => ({
  name: 'restic',
  image,
  command: ['sh', '-c', LEND, 'sh', directoryOn(scratch)],
  resources,
  volumeMounts: [scratch],
  terminationMessagePolicy: 'FallbackToLogsOnError',
  securityContext: RESTRICTED.container,
});

/** The environment of the container that borrows restic. */
export const lentResticEnv = (scratch: Mount): readonly object[] => [
  { name: 'PERDURE_RESTIC', value: `${directoryOn(scratch)}/restic` },
  { name: 'SSL_CERT_DIR', value: `/etc/ssl/certs:${directoryOn(scratch)}/certs` },
];
