type Json = Record<string, unknown>;

/** Container status fields that only exist for real containers. */
const REAL_ONLY = ['allocatedResources', 'containerID', 'resources', 'started', 'user', 'volumeMounts'] as const;

function bareContainer(status: Json): Json {
  const out: Json = { ...status, imageID: '' };
  for (const field of REAL_ONLY) delete out[field];
  return out;
}

function bareCondition(condition: Json): Json {
  const { observedGeneration: _, ...rest } = condition;
  return rest;
}

const LISTS = ['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses'];

/**
 * Trims the status of a pod on a fake Node that an API client created. The pod has no real containers, images or
 * sandbox, so their details are dropped. Phase and readiness are kept. This matches what simulators such as KWOK
 * report.
 */
export function standInStatus(status: Json): Json {
  const { observedGeneration: _, ...out } = status;
  out.conditions = (status.conditions as Json[])
    .filter((condition) => condition.type !== 'PodReadyToStartContainers')
    .map(bareCondition);
  for (const list of LISTS) {
    if (status[list] !== undefined) out[list] = (status[list] as Json[]).map(bareContainer);
  }
  return out;
}
