// Runs a command as a process that can be killed, paused, interrupted or denied a permission.
import { isHarm } from '../../src/operations/base/warning.ts';
import { forbidden } from '../../src/schema/status.ts';
import { isWrite } from '../rig/simulated/interrupt.ts';

const VERBS = ['get', 'list', 'create', 'createSub', 'update', 'patch', 'delete'];
const NEVER = new Promise(() => {});
const JOURNAL = /^perdure-(change|restore)-/;

export class Process {
  writes = 0;
  /** What the command has printed. */
  output = [];
  /** The reason codes of its warnings. */
  codes = [];
  harms = [];

  /** It has reported that clients cannot connect, so its exit status is 2. */
  get isLockedOut() {
    return this.harms.some(({ category }) => category === 'locked-out');
  }

  /** The next command in a `member` or a `helper` hangs, for `forMs` or for good. */
  hang = null;
  /** A verb and a resource. */
  denied = null;
  isKilled = false;
  /** True once another process has taken over this one's lock. */
  isSuperseded = false;
  #paused = null;
  #interrupt = new AbortController();

  /** `afterWrite` is called after each write of the command. It may throw, as if the response had been lost. */
  constructor(scene, step, afterWrite = () => {}) {
    Object.assign(this, { scene, step, afterWrite });
  }

  kill() {
    this.isKilled = true;
    this.onKill();
  }

  interrupt() {
    this.interruptedAt = this.scene.world.clock.now();
    this.#interrupt.abort(new Error('interrupted'));
  }

  /** Returns a function that lets the process continue. */
  pause() {
    let resume = () => {};
    this.#paused = new Promise((resolve) => {
      resume = resolve;
    });
    return () => {
      this.#paused = null;
      resume();
    };
  }

  get isPaused() {
    return this.#paused !== null;
  }

  /** Whether a journal that this process took is still there. */
  get hasLock() {
    const { locks, database } = this.scene;
    return [...locks].some(([name, holder]) => holder === this && database.object('core/configmaps', name));
  }

  #turn = () => (this.isKilled ? NEVER : this.#paused);

  #isDenied(verb, resource) {
    return this.denied !== null && ['*', verb].includes(this.denied[0]) && resource === this.denied[1];
  }

  /** Tells the model which stops and deletions are the work of this command. */
  #note(verb, [{ resource }, name, third, body]) {
    const { database } = this.scene;
    const stop = (pod) => database.stoppedByCommand.add(database.object('core/pods', pod)?.metadata.uid);
    this.hasChangedSet ||= resource === 'statefulsets';
    if (resource === 'pods' && (verb === 'delete' || third === 'eviction')) stop(name);
    if (
      resource === 'statefulsets' &&
      ((verb === 'delete' && third?.propagationPolicy !== 'Orphan') || body?.spec?.replicas === 0)
    )
      for (const pod of database.servers.keys()) if (pod.replace(/-\d+$/, '') === name) stop(pod);
    this.hasSwapped ||= resource === 'persistentvolumes';
    if (resource === 'persistentvolumeclaims' && verb === 'delete') this.scene.deletesClaim(name, this);
  }

  #noteLock(verb, [{ resource }, second]) {
    const name = second?.metadata?.name ?? second;
    const isJournal = resource === 'configmaps' && JOURNAL.test(name);
    const isShared = isJournal || ['statefulsets', 'persistentvolumes', 'persistentvolumeclaims'].includes(resource);
    if (isShared) this.scene.oracle.wrote(this.step.command, `${verb} ${resource}/${name}`, this);
    if (!isJournal || !['create', 'update'].includes(verb)) return;
    const holder = this.scene.locks.get(name);
    if (verb === 'update' && holder !== undefined && holder !== this) holder.isSuperseded = true;
    this.scene.locks.set(name, this);
  }

  async #request(verb, args) {
    const { world, database } = this.scene;
    await this.#turn();
    const [{ resource }, object] = args;
    if (this.#isDenied(verb, resource)) throw forbidden({ resource, group: '' }, '', 'the permission was withdrawn');
    if (resource === 'selfsubjectaccessreviews') {
      const { verb: asked, resource: on, subresource } = object.spec.resourceAttributes;
      return { status: { allowed: !this.#isDenied(subresource === 'exec' ? 'exec' : asked, on) } };
    }
    const writes = isWrite(verb, args);
    if (writes) {
      database.write();
      this.#note(verb, args);
    }
    const [outcome] = await Promise.allSettled([world.client[verb](...args)]);
    if (writes) {
      if (outcome.status === 'fulfilled') this.#noteLock(verb, args);
      else if (resource === 'pods')
        database.stoppedByCommand.delete(database.object('core/pods', object)?.metadata.uid);
      this.scene.trace?.(
        `    ${verb} ${resource}/${object?.metadata?.name ?? object} ${outcome.reason?.message ?? ''}`,
      );
      await this.afterWrite(++this.writes, this, `${verb} ${resource}/${object?.metadata?.name ?? object}`);
    }
    await this.#turn();
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  }

  async #exec(request, streams) {
    await this.#turn();
    if (this.#isDenied('exec', 'pods')) throw forbidden({ resource: 'pods/exec', group: '' }, '', 'it was withdrawn');
    await this.scene.containers.exec(request, streams, this).finally(this.#turn);
  }

  #print(progress) {
    if (progress.kind === 'step') this.currentStep = progress.step;
    if (progress.kind === 'warning' && progress.reason) this.codes.push(progress.reason);
    if (progress.kind === 'warning' && isHarm(progress.category)) this.harms.push(progress);
    const text = progress.message ?? progress.reason ?? progress.description;
    if (text === undefined || text === this.output.at(-1)) return;
    this.output.push(text);
    this.scene.trace?.(`  ${progress.kind}: ${text}`);
  }

  /** Resolves with the status `completed`, `refused` (it failed without a write), `failed` or `killed`. */
  run(operation) {
    const { clock, client, random } = this.scene.world;
    const setTimer = (ms, callback) =>
      clock.setTimer(ms, () => (this.#turn() === null ? callback() : void this.#turn().then(callback)));
    const context = {
      client: {
        ...Object.fromEntries(VERBS.map((verb) => [verb, (...args) => this.#request(verb, args)])),
        watch: (...args) => client.watch(...args),
        exec: (request, streams) => this.#exec(request, streams),
      },
      clock: {
        now: () => clock.now(),
        monotonic: () => clock.monotonic(),
        defer: (each) => clock.defer(each),
        setTimer,
      },
      random: random.fork(`process-${this.scene.processes++}`),
      signal: this.#interrupt.signal,
      onProgress: (progress) => this.#print(progress),
    };
    return new Promise((resolve) => {
      this.onKill = () => resolve({ status: 'killed' });
      operation(context).then(
        (result) => resolve({ status: 'completed', result }),
        (error) => {
          this.#print({ kind: 'error', message: error.message });
          if (error instanceof TypeError || error instanceof ReferenceError)
            this.scene.oracle.fail('crash', error.stack);
          resolve({
            status:
              (/nothing was changed/i.test(error.message) && !this.hasChangedSet) || this.writes <= 2
                ? 'refused'
                : 'failed',
          });
        },
      );
    });
  }
}
