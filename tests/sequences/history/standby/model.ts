// Adds what a standby needs to the model of the log: a clean shutdown, the log of a stopped server, and a history of terms.

import { lastingUid } from '../../../../src/operations/base/set-identity.ts';
import { PROFILES } from '../../../../src/operations/databases/index.ts';
import { model } from '../../containers.ts';
import { logged, timeText } from '../model.ts';

const line = (value) => `${JSON.stringify(value)}\n`;

/** One of several clusters' databases. They number their writes together, and report them to one `clients`. */
class SharedDatabase extends logged.Database {
  /** True while the cluster has no power. */
  isOff = false;
  /** The next server that starts empty is one that the user has installed. */
  mayStartEmpty = false;

  join(clients) {
    this.clients = clients;
    this.newId = clients.newId;
  }

  attach(world, oracle) {
    world.journal.on(({ kind, container, exitCode }) => {
      const server = this.servers.get(container?.pod);
      if (kind === 'started' || container?.init || server?.uid !== container?.podUid || !server?.data) return;
      server.data.isShutDown = exitCode === 0;
      if (exitCode !== 0) return;
      this.append(server.data, {});
      this.clients.saw(server.data.rows, server.workload, { isLast: true });
    });
    super.attach(world, oracle);
    world.journal.on(({ kind, container }) => {
      const server = kind === 'started' && this.servers.get(container?.pod);
      if (!server?.data) return;
      server.data.isShutDown = false;
      this.clients.started(this, server.data);
    });
  }

  observe() {
    const { serving } = this;
    const set = this.object('apps/statefulsets', 'db');
    if (serving === undefined) return;
    if (set !== null) this.workload = serving.workload = lastingUid(set);
    this.clients.saw(serving.data.rows, serving.workload);
  }

  get takesWrites() {
    const { serving } = this;
    return !this.isOff && serving !== undefined && !(serving.pausedUntil > this.world.clock.now());
  }

  write({ isLogged = true } = {}) {
    if (!this.takesWrites) return;
    const { data } = this.serving;
    this.observe();
    const row = this.clients.acknowledged(this);
    data.rows.push(row);
    this.append(data, isLogged ? { row } : { isUnreplayable: true });
    this.observe();
  }
}

const termsOf = ({ term = 1, termEnds = {} }) => ({ term, termEnds });

class StandbyContainers extends logged.Containers {
  /** How many backups have been loaded in this cluster. */
  loads = 0;

  /** Like PostgreSQL, it begins a new term once, and reports the same place if it is run again. */
  #recover(pod, words, input, process) {
    const { data } = this.database.volumeOf(pod, 'data');
    const wanted = Number(words[1]) || termsOf(data).term;
    if (data.isRecovering || termsOf(data).term <= wanted) {
      super.profileCommand(pod, words.with(1, wanted), input, process);
      Object.assign(data, { termEnds: { ...data.termEnds, [wanted]: data.offset }, isRecovering: false });
      data.log = [];
    }
    return line({ position: data.termEnds[wanted], time: data.time && timeText(data.time) });
  }

  #stopped(pod, [verb, from, to]) {
    const { data } = this.database.volumeOf(pod, 'data');
    if (!data.isShutDown) throw new Error('the server has not shut down cleanly');
    if (verb === 'stopped-end') return line({ term: termsOf(data).term, position: data.offset });
    if (Number(from) < (data.oldest ?? 0)) throw new Error('the log is gone');
    const records = data.log.filter(({ position }) => position > Number(from) && position <= Number(to));
    return line({ from: Number(from), records, ...termsOf(data) });
  }

  /** A new password is logged, here and in `adopt`, so it reaches the other standbys. */
  answer(pod, ...rest) {
    const { data } = this.database.servers.get(pod.metadata.name) ?? {};
    const before = data?.password;
    const printed = super.answer(pod, ...rest);
    if (data?.password !== before) this.database.append(data, { password: data.password });
    return printed;
  }

  profileCommand(pod, words, input, process) {
    const [verb] = words;
    if (verb === 'recover') return this.#recover(pod, words, input, process);
    if (verb.startsWith('stopped-')) return this.#stopped(pod, words);
    const data = () => this.database.volumeOf(pod, 'data').data;
    if (verb === 'replay' && data().isRecovering === false && !data().isShutDown)
      throw new Error('its recovery has ended, so it is not on the requested timeline');
    const printed = super.profileCommand(pod, words, input, process);
    if (verb === 'save' || verb === 'save-log') return line({ ...JSON.parse(printed), ...termsOf(data()) });
    if (verb === 'load') this.loads++;
    if (verb === 'adopt') this.database.append(data(), { password: data().password });
    if (verb === 'load' || verb === 'replay') data().isRecovering = true;
    if (verb === 'replay') data().term = Number(words[1]);
    if (verb === 'load-log')
      for (const { termEnds } of input.trim().split('\n').map(JSON.parse))
        data().termEnds = { ...data().termEnds, ...termEnds };
    return printed;
  }
}

function useModelProfile(setup) {
  logged.useModelProfile(setup);
  PROFILES.find(({ name }) => name === setup.engine).backup.log.stopped = {
    follows: model('stopped-follows'),
    end: model('stopped-end'),
    save: model('stopped-save', '{from}', '{to}'),
  };
}

export const followed = { useModelProfile, Database: SharedDatabase, Containers: StandbyContainers };
