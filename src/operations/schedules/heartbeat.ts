// A Job's command touches a file whenever it advances, and its container is ready only while that file is fresh. The operator
// thus sees a run that hangs, without any further permission. An earlier release writes no file, and is always ready.
import PROBE from './check-heartbeat.cjs?raw' with { type: 'text' };

export const HEARTBEAT_VARIABLE = 'PERDURE_HEARTBEAT_FILE';

export const HEARTBEAT_PROBE = {
  exec: { command: ['node', '--eval', PROBE] },
  // Most runs have ended by then.
  initialDelaySeconds: 15,
  periodSeconds: 15,
  timeoutSeconds: 15,
  failureThreshold: 1,
};
