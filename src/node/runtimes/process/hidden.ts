import { resolve } from 'node:path';

/** Host directories that hold users' private files. */
const PRIVATE = ['/tmp', '/var/tmp', '/run', '/root', '/home', '/mnt', '/media'];
/** Keys and data of container engines and of other clusters. */
const CLUSTERS = [
  '/etc/kubernetes',
  '/etc/rancher',
  ...['containerd', 'containers', 'docker', 'etcd', 'kubelet', 'rancher'].map((name) => `/var/lib/${name}`),
];

/**
 * Lists the host directories to hide from a container that runs a host binary. The list always covers Perdure's data
 * directory.
 */
export function hiddenFrom(dataDirectory: string): string[] {
  const data = resolve(dataDirectory);
  const hidden = [...PRIVATE, ...CLUSTERS];
  return hidden.some((directory) => data.startsWith(`${directory}/`)) ? hidden : [...hidden, data];
}
