import type { Themes } from '../operations/cluster.ts';
import { ACTION_BUGS } from './actions.ts';
import { AROUND_BUGS } from './around.ts';
import type { PlantedBug } from './bug.ts';
import { CLIENT_BUGS } from './client.ts';
import { DATA_BUGS } from './data.ts';
import { DISRUPTION_BUGS } from './disruption.ts';
import { FORGOTTEN_BUGS } from './forgotten.ts';
import { GARBAGE_COLLECTOR_BUGS } from './garbage-collector.ts';
import { JOB_BUGS } from './jobs.ts';
import { NODE_AGENT_BUGS } from './node-agent.ts';
import { REPLICA_BUGS } from './replicas.ts';
import { SCHEDULER_BUGS } from './scheduler.ts';
import { SERVICE_BUGS } from './services.ts';
import { CLAIM_BUGS, ORDER_BUGS, UPDATE_BUGS } from './statefulset.ts';
import { API_SERVER_BUGS, STORE_BUGS } from './store.ts';
import { VOLUME_BUGS } from './volumes.ts';
import { WHY_BUGS } from './why.ts';
import { WORKLOAD_BUGS } from './workloads.ts';

export { type PlantedBug, withBug } from './bug.ts';

const only = (theme: keyof Themes, bugs: readonly PlantedBug[]): readonly PlantedBug[] =>
  bugs.map((bug) => ({ ...bug, theme }));

/** All deliberate bugs. `tools/planted-bugs.mjs` applies one at a time, to check that the simulator detects it. */
export const PLANTED_BUGS: readonly PlantedBug[] = [
  ...ORDER_BUGS,
  ...UPDATE_BUGS,
  ...CLAIM_BUGS,
  ...STORE_BUGS,
  ...API_SERVER_BUGS,
  ...CLIENT_BUGS,
  ...NODE_AGENT_BUGS,
  ...SCHEDULER_BUGS,
  ...VOLUME_BUGS,
  ...GARBAGE_COLLECTOR_BUGS,
  ...SERVICE_BUGS,
  ...DISRUPTION_BUGS,
  ...AROUND_BUGS,
  ...only('workloads', [...WORKLOAD_BUGS, ...REPLICA_BUGS]),
  ...only('jobs', JOB_BUGS),
  ...FORGOTTEN_BUGS,
  ...WHY_BUGS,
  ...only('database', DATA_BUGS),
  ...only('sharded', ACTION_BUGS),
];
