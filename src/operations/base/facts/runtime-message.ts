/** The prefixes that the kubelet, containerd, CRI-O and runc each add to an error as they pass it up. */
const WRAPPERS = new RegExp(
  `^(?:(?:${[
    'Error',
    'Failed to create pod sandbox',
    'failed to create containerd task',
    'failed to create shim(?: task)?',
    'failed to start (?:sandbox|container) "[^"]*"',
    'OCI runtime (?:create|start) failed',
    '(?:runc|crun|container) create failed',
    'unable to start container process',
    'error during container init',
  ].join('|')}): |rpc error: code = \\w+ desc = |\\(combined from similar events\\): )+`,
);

/** The error of a container runtime without its wrappers and sandbox ID. */
export const runtimeMessage = (message: string): string =>
  message
    .replace(WRAPPERS, '')
    .replace(/ "[0-9a-f]{64}"/, '')
    .replace(/: unknown$/, '');
