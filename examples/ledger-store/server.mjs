// ledger-store: a small replicated append-only ledger. Ordinal 0 is the leader; followers replicate over the headless names.
//   POST /entries        append the body (followers redirect to the leader)     GET /entries?from=N   read
//   GET  /ready /live /status /metrics       POST or GET /drain   stop taking writes, become unready
//   POST /pause /resume  pause replication on a follower, to create lag
// With LEDGER_HAND_OVER=true, for sets with podManagementPolicy Parallel (ordinal 0 may need a higher one to become ready):
//   POST /hand-over      {"to": "ledger-store-1"} makes that member the leader of the next term
import { createServer } from 'node:http';
import { identity } from './app/identity.mjs';
import { FormatTooNew, Log } from './app/log.mjs';
import { Member } from './app/member.mjs';

const FORMATS = { '2.8.1': 1, '2.9.0': 2 };
const MAX_ENTRY_BYTES = 1 << 20;
const LEADER_SILENCE_MS = 15_000;

const version = process.env.LEDGER_VERSION ?? '2.9.0';
const port = Number(process.env.LEDGER_PORT ?? 8080);
const maxFormat = FORMATS[version] ?? 2;
const handsOver = process.env.LEDGER_HAND_OVER === 'true';
const self = identity();

let log;
try {
  log = new Log(process.env.LEDGER_DATA ?? '/var/lib/ledger-store', maxFormat);
} catch (error) {
  console.error(`ledger-store ${version}: ${error.message}`);
  process.exit(error instanceof FormatTooNew ? 65 : 1);
}
const member = new Member(self, log, { version, maxFormat, port });
let draining = false;

/** A follower is ready when it has caught up and has recently heard from the leader. */
function readiness() {
  const { follower, leaderName } = member;
  if (draining) return 'draining';
  if (follower === null) return null;
  if (follower.lag === null) return `no contact with ${leaderName} yet`;
  if (performance.now() - follower.lastHeardMs > LEADER_SILENCE_MS) return `lost contact with ${leaderName}`;
  return follower.lag > 0 ? `${follower.lag} entries behind` : null;
}

function status() {
  const { leader, follower, view } = member;
  return {
    name: self.name,
    ordinal: self.ordinal,
    role: leader === null ? 'follower' : 'leader',
    ...(handsOver ? { term: view.now.term, syncedIndex: log.syncedIndex } : {}),
    version,
    format: log.format,
    lastIndex: log.lastIndex,
    lag: leader === null ? follower.lag : 0,
    ready: readiness() === null,
    draining,
    ...(leader === null ? {} : { followers: [...leader.followers.keys()].sort() }),
  };
}

async function body(request) {
  const chunks = [];
  let size = 0;
  for await (const chunk of request) {
    size += chunk.length;
    if (size > MAX_ENTRY_BYTES) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function answer(response, code, value) {
  response.writeHead(code, { 'content-type': 'application/json' });
  response.end(`${JSON.stringify(value)}\n`);
}

async function append(request, response) {
  const data = await body(request);
  const { leader } = member;
  if (leader === null) {
    response.writeHead(307, { location: `http://${member.leaderName}:${port}/entries` });
    response.end();
    return;
  }
  if (draining) return answer(response, 503, { error: 'draining: try again when the leader is back' });
  if (member.handingOver) return answer(response, 503, { error: 'switchover in progress: try again' });
  if (data === null) return answer(response, 413, { error: `an entry has at most ${MAX_ENTRY_BYTES} bytes` });
  answer(response, 201, { index: await leader.append(data) });
}

/** Prometheus metrics: this member's position and lag. */
function metrics() {
  const { role, lag, lastIndex } = status();
  return [
    '# TYPE ledger_store_last_index gauge',
    `ledger_store_last_index ${lastIndex}`,
    '# TYPE ledger_store_leader gauge',
    `ledger_store_leader ${role === 'leader' ? 1 : 0}`,
    ...(lag === null
      ? []
      : ['# TYPE ledger_store_replication_lag_entries gauge', `ledger_store_replication_lag_entries ${lag}`]),
    '',
  ].join('\n');
}

function drain(_request, response) {
  draining = true;
  answer(response, 200, status());
}

const pause = (paused) => (_request, response) => {
  member.follower?.pause(paused);
  answer(response, member.follower === null ? 409 : 200, status());
};

const handOverRoutes = {
  'POST /hand-over': async (request, response) => {
    await member.handOver(JSON.parse(await body(request)).to);
    answer(response, 200, status());
  },
  'POST /view': async (request, response) => {
    member.view.hear(JSON.parse(await body(request)));
    answer(response, 200, member.view.now);
  },
};

const routes = {
  ...(handsOver ? handOverRoutes : {}),
  'POST /pause': pause(true),
  'POST /resume': pause(false),
  'GET /live': (_request, response) => answer(response, 200, { live: true }),
  'GET /ready': (_request, response) => {
    const why = readiness();
    answer(response, why === null ? 200 : 503, { ready: why === null, ...(why === null ? {} : { why }) });
  },
  'GET /status': (_request, response) => answer(response, 200, status()),
  'POST /entries': append,
  'GET /entries': (_request, response, query) => {
    const from = Math.max(1, Number(query.get('from') ?? 1));
    answer(response, 200, { lastIndex: log.lastIndex, entries: log.entries.slice(from - 1, from + 999) });
  },
  'GET /replicate': (_request, response, query) =>
    member.leader === null
      ? answer(response, 421, { error: 'not the leader' })
      : member.leader.replicate(query, response),
  'GET /metrics': (_request, response) => {
    response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4' });
    response.end(metrics());
  },
  'POST /drain': drain,
  // For httpGet lifecycle hooks.
  'GET /drain': drain,
};

const server = createServer((request, response) => {
  const url = new URL(request.url, 'http://ledger');
  const route = routes[`${request.method} ${url.pathname}`];
  if (route === undefined) return answer(response, 404, { error: `no ${request.method} ${url.pathname} here` });
  Promise.resolve(route(request, response, url.searchParams)).catch((error) =>
    answer(response, 500, { error: error.message }),
  );
});

async function stop(signal) {
  draining = true;
  console.log(`${signal}: draining`);
  member.stop();
  server.close();
  server.closeIdleConnections();
  await log.close();
  process.exit(0);
}
process.on('SIGTERM', () => stop('SIGTERM'));
process.on('SIGINT', () => stop('SIGINT'));

// In loopback mode, the other members use the same port on other loopback addresses.
server.listen(port, self.address.startsWith('127.') ? self.address : undefined, () => {
  member.takeRole();
  if (handsOver) member.keepComparingViews();
  console.log(
    `ledger-store ${version}: ${self.name} is ${status().role}, log at ${log.lastIndex}, format ${log.format}, http://${self.address}:${port}`,
  );
});
server.on('error', (error) => {
  console.error(`ledger-store: cannot listen on ${self.address}:${port}: ${error.message}`);
  process.exit(1);
});
