import type { Filter } from '../types.ts';
import { crowded } from './verdict.ts';

const TAKEN = crowded("node(s) didn't have free ports for the requested pod ports");

/**
 * Rejects nodes on which one of the pod's host ports is taken. Two host ports conflict if their address, protocol and
 * port number all match. The address 0.0.0.0 matches every address.
 */
export const nodePorts: Filter = {
  name: 'NodePorts',
  prepare(pod) {
    if (pod.hostPorts.length === 0) return null;
    return (node) => (pod.hostPorts.some((port) => node.portTaken(port)) ? TAKEN : null);
  },
};
