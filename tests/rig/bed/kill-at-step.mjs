// For `node --import`: prints each step of the command, and sends it SIGKILL after the step $KILL_AT_STEP.
// A step is a write that the API server has accepted. Its name is the same in every run and namespace.
import { subscribe } from 'node:diagnostics_channel';
import { writeSync } from 'node:fs';

/** A journal's heartbeat depends on time. Its other patches are longer. */
const isHeartbeat = (request) =>
  request.getHeader('content-type') === 'application/json-patch+json' && request.getHeader('content-length') < 150;

const isStep = (request) =>
  request.method !== 'GET' &&
  /^\/apis?\//.test(request.path) &&
  !/dryRun=|\/exec\?|reviews\b|\/events\b/.test(request.path) &&
  !isHeartbeat(request);

/** The resource and name, without the parts that are random. */
const objectOf = (path) =>
  path
    .replace(/\?.*/, '')
    .replace(/^.*?\/v1\w*\/(namespaces\/[^/]+\/)?/, '')
    .replace(/^(namespaces|persistentvolumes|backups|restores)\/.*/, '$1')
    .replace(/-\w{5}-(old|new)\b/, '-$1')
    .replace(/^(pods\/(?!db-0)).*/, '$1helper');

const counts = new Map();
subscribe('http.client.response.finish', ({ request, response }) => {
  if (!isStep(request) || response.statusCode >= 300) return;
  const write = `${request.method} ${objectOf(request.path)}`;
  counts.set(write, (counts.get(write) ?? 0) + 1);
  const step = `${write} #${counts.get(write)}`;
  writeSync(2, `step at ${Date.now()}: ${step}\n`);
  if (step === process.env.KILL_AT_STEP) process.kill(process.pid, 'SIGKILL');
});
