// Runs in a pod: writes 1, 2, 3… through an adapter (see `Trial.client`), and remembers the numbers that were acknowledged.
// GET /count: the totals. GET /lost: the acknowledged numbers that the database does not return.
import { createServer } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';

const { write, readAll } = await import(process.argv[2]);
const WRITE_TIMEOUT_MS = 20_000;

const acknowledged = [];
const totals = { failed: 0, longestPauseMs: 0, lastError: null };
let lastAt;

// Drivers report broken connections outside of any call, and the record of acknowledged writes must outlive that.
process.on('uncaughtException', (error) => console.error(error.message));

async function answerTo(path) {
  if (path === '/count') {
    const longestPauseMs = Math.max(totals.longestPauseMs, Math.round(performance.now() - (lastAt ?? Infinity)));
    return { ...totals, longestPauseMs, acknowledged: acknowledged.length };
  }
  const expected = [...acknowledged];
  const stored = new Set(Array.from(await readAll(), Number));
  return expected.filter((n) => !stored.has(n));
}

createServer((request, response) =>
  answerTo(request.url).then(
    (answer) => response.end(JSON.stringify(answer)),
    (error) => response.writeHead(500).end(error.message),
  ),
).listen(8000);

const writeInTime = (n) =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(reject, WRITE_TIMEOUT_MS, new Error('timed out'));
    Promise.resolve(write(n))
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  });

for (let n = 1; ; n++) {
  try {
    await writeInTime(n);
    acknowledged.push(n);
    const now = performance.now();
    totals.longestPauseMs = Math.max(totals.longestPauseMs, Math.round(now - (lastAt ?? now)));
    lastAt = now;
  } catch (error) {
    if (lastAt !== undefined) totals.failed++;
    totals.lastError = error.message;
    await pause(200);
  }
  await pause(50);
}
