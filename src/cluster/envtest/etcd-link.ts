import { get } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';

/** Where the etcd beside this file says what its `--data-dir` is; the answer ends with etcd. */
export const DATA_DIRECTORY_PATH = '/perdure/data-directory';

/** As long as kube-apiserver waits for etcd. */
const PATIENCE_MS = 20_000;
const PAUSE_MS = 50;

interface Link {
  /** `--data-dir` of etcd. */
  readonly directory: string;
  readonly ended: Promise<void>;
}

/** Null where something else answers. */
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

/** Rejects with what is in the way, once there was time enough for etcd to start. */
export async function linkToEtcd(etcd: string, patienceMs = PATIENCE_MS): Promise<Link> {
  const url = new URL(DATA_DIRECTORY_PATH, etcd);
  const deadline = performance.now() + patienceMs;
  let answer = await connect(url).catch((error: Error) => error);
  while (answer instanceof Error && performance.now() < deadline) {
    await pause(PAUSE_MS);
    answer = await connect(url).catch((error: Error) => error);
  }
  if (answer instanceof Error) throw new Error(`--etcd-servers=${etcd}: ${answer.message}`);
  if (answer === null) throw new Error(`--etcd-servers=${etcd} is not the etcd from the "perdure envtest" directory`);
  return answer;
}

/** Rejects when etcd has gone and does not come back: the objects went with it, and nobody may be left to end this process. */
export async function followEtcd(etcd: string, link: Link, patienceMs = PATIENCE_MS): Promise<never> {
  for (let current = link; ; current = await linkToEtcd(etcd, patienceMs)) await current.ended;
}
