export type * from '../client/objects.ts';
export * as resources from '../client/resources.ts';
export type * from '../cluster/faults/fault.ts';
export type { NodeTimings, ThrowawayCluster, ThrowawayOptions } from '../cluster/throwaway/throwaway-cluster.ts';
export type { Chain, DataEffect, Finding, Fix, Fix as Way, Severity } from '../operations/why/index.ts';
export { isStatus, StatusError } from '../schema/status.ts';
export { startCluster } from './cluster.ts';
export type { DrainOptions } from './drain.ts';
export type { TestClient, TestCluster, TestClusterOptions, TestNode, TestPod } from './test-cluster.ts';
