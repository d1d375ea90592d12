// For `node --import`: the process gets SIGKILL, or $KILL_SIGNAL, when the API server has answered its write number
// $KILL_AFTER_WRITE.
import { subscribe } from 'node:diagnostics_channel';

/** A journal's heartbeat depends on time, and would shift the count. Its other patches are longer. */
const isHeartbeat = (request) =>
  request.getHeader('content-type') === 'application/json-patch+json' && request.getHeader('content-length') < 150;

let remaining = Number(process.env.KILL_AFTER_WRITE);
subscribe('http.client.response.finish', ({ request }) => {
  if (request.method === 'GET' || /dryRun=|\/exec\?|reviews\b/.test(request.path) || isHeartbeat(request)) return;
  if (--remaining === 0) process.kill(process.pid, process.env.KILL_SIGNAL ?? 'SIGKILL');
});
