export { type Clock, systemClock } from '../base/clock.ts';
export type {
  Client,
  DeleteOptions,
  ListOptions,
  ObjectList,
  PatchType,
  Target,
  WatchEvent,
  WatchHandlers,
  WriteOptions,
} from './client.ts';
export type { ExecRequest, ExecStreams, PodExec } from './exec.ts';
export { HttpClient } from './http.ts';
export { Informer } from './informer.ts';
export { InformerFactory } from './informer-factory.ts';
export { type Connection, type KubeconfigOptions, parseKubeconfig } from './kubeconfig.ts';
export { type LoadKubeconfigOptions, loadKubeconfig } from './kubeconfig-files.ts';
export { inClusterConnection } from './kubeconfig-in-cluster.ts';
export { LeaderElection } from './leader-election.ts';
export { WorkQueue } from './work-queue.ts';
