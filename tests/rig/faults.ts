import { CONFIG_MAPS } from '../../src/client/resources.ts';
import { connectFaults } from '../../src/cluster/faults/remote.ts';
import type { Database } from './database.ts';
import { until } from './waiting.ts';

/** This cluster or host cannot inject the fault. */
export class Unsupported extends Error {}

const HOOK = 'before-start';
export const HOOK_SETTINGS = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: HOOK } };

/** Adds the init container through which `Faults.restart` changes a volume while its server is stopped. */
export function addStartHook(podSpec): void {
  const [{ image, env, volumeMounts }] = podSpec.containers;
  const workingDir = volumeMounts.find(({ name }) => name === 'data').mountPath;
  const command = ['sh', '-ec', '[ "$HOOK_POD" != "$HOSTNAME" ] || eval "$HOOK_SCRIPT"'];
  const hook = {
    name: HOOK,
    image,
    command,
    workingDir,
    env,
    envFrom: [{ configMapRef: { name: HOOK } }],
    volumeMounts,
  };
  podSpec.initContainers = [hook, ...(podSpec.initContainers ?? [])];
}

/** What happens to a database without its DataPolicy being asked. */
export class Faults {
  readonly #db: Database;
  readonly #active = [];
  /** The pods whose processes are stopped. */
  readonly paused = new Set<string>();

  constructor(db: Database) {
    this.#db = db;
  }

  /** Replaces a pod in the name of its node, and runs a script in the root of its volume before the server starts again. */
  async restart(name: string, script = '') {
    const db = this.#db;
    const setHook = (pod: string) =>
      db.api.patch(db.in(CONFIG_MAPS), HOOK, 'merge', { data: { HOOK_POD: pod, HOOK_SCRIPT: script } });
    // A pod that is still starting would run the script too.
    const { metadata, spec } = await until(`${name} is past its start hook`, async () => {
      const pod = await db.pod(name);
      return pod.status.initContainerStatuses.some((each) => each.name === HOOK && each.state.terminated) && pod;
    });
    await setHook(name);
    const node = [`--as=system:node:${spec.nodeName}`, '--as-group=system:masters'];
    await db.kube.ok(['delete', 'pod', name, '--wait=false', '--grace-period=10', ...node]);
    await until(`${name} is replaced`, async () => {
      const pod = await db.pod(name);
      return pod.metadata.uid !== metadata.uid && pod.status.phase === 'Running';
    });
    await setHook('');
  }

  #target = (names: readonly string[]) => ({ pods: names.map((name) => `${this.#db.kube.namespace}/${name}`) });

  async #inject(fault) {
    const { dataDir } = this.#db.cluster;
    if (dataDir === undefined) throw new Unsupported(`only Perdure injects ${fault.kind}`);
    const result = await connectFaults(dataDir).inject(fault);
    if (/^Needs|^HostUnsupported/.test(result.reason?.code)) throw new Unsupported(result.reason.code);
    if (result.status !== 'injected') throw new Error(`${fault.kind} was not injected: ${JSON.stringify(result)}`);
    this.#active.push(result.id);
  }

  async pause(...names: string[]) {
    await this.#inject({ kind: 'pause', target: this.#target(names) });
    for (const name of names) this.paused.add(name);
  }
  kill = (...names: string[]) => this.#inject({ kind: 'kill', target: this.#target(names) });
  fillDisk = (name: string) => this.#inject({ kind: 'disk-full', target: this.#target([name]) });
  partition = (name: string, from: readonly string[]) =>
    this.#inject({ kind: 'partition', target: this.#target([name]), from: this.#target(from) });

  async heal() {
    for (const id of this.#active.splice(0)) await connectFaults(this.#db.cluster.dataDir).heal(id);
    this.paused.clear();
  }
}
