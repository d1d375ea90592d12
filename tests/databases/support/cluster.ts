export { kubectl } from '../../rig/cluster.ts';
