import { get } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';

/** The URL path at which the etcd stub (etcd.ts) reports its `--data-dir`. The response stays open until the stub exits. */
export const DATA_DIRECTORY_PATH = '/perdure/data-directory';

/** How long to retry connecting to the etcd stub. The real kube-apiserver waits this long for etcd. */
const TIMEOUT_MS = 20_000;
const PAUSE_MS = 50;

interface Link {
  /** `--data-dir` of etcd. */
  readonly directory: string;
  readonly ended: Promise<void>;
}

/** Asks the etcd stub for its data directory. Resolves with null if the server at `url` is not the stub. */
function connect(url: URL): Promise<Link | null> {
  return new Promise((resolve, reject) => {
    get(url, (response) => {
      const ended = new Promise<void>((end) => response.once('close', end));
      response.on('error', () => {});
      response.setEncoding('utf8');
      if (response.statusCode === 200) response.once('data', (directory: string) => resolve({ directory, ended }));
      else resolve(null);
      response.resume();
    }).on('error', reject);
  });
}

/** Connects to the etcd stub, retrying while it starts. Rejects with the last error after `timeoutMs`. */
export async function linkToEtcd(etcd: string, timeoutMs = TIMEOUT_MS): Promise<Link> {
  const url = new URL(DATA_DIRECTORY_PATH, etcd);
  const deadline = performance.now() + timeoutMs;
  let answer = await connect(url).catch((error: Error) => error);
  while (answer instanceof Error && performance.now() < deadline) {
    await pause(PAUSE_MS);
    answer = await connect(url).catch((error: Error) => error);
  }
  if (answer instanceof Error) throw new Error(`--etcd-servers=${etcd}: ${answer.message}`);
  if (answer === null) throw new Error(`--etcd-servers=${etcd} is not the etcd from the "perdure envtest" directory`);
  return answer;
}

/**
 * Rejects if the etcd stub exits and does not come back. The stored objects are then gone, so the API server must shut
 * itself down. The parent process cannot be relied on to stop the server, because the parent may have died too.
 */
export async function followEtcd(etcd: string, link: Link, timeoutMs = TIMEOUT_MS): Promise<never> {
  for (let current = link; ; current = await linkToEtcd(etcd, timeoutMs)) await current.ended;
}
