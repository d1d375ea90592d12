// Adds a log to the model of PostgreSQL: records with a position and a time, terms, and a limit to what is retained.
import { PROFILES } from '../../../src/operations/databases/index.ts';
import { Containers, useModelProfile } from '../containers.ts';
import { Database } from '../database.ts';

const model = (...words) => ['model', ...words];
const line = (value) => `${JSON.stringify(value)}\n`;
export const timeText = (ms) => new Date(ms).toISOString();

/** A later piece overwrites the records that an earlier term had from its first position on. */
export function loadLog(data, text) {
  for (const { from, records } of text.trim().split('\n').map(JSON.parse))
    data.loaded = [...(data.loaded ?? []).filter(({ position }) => position <= from), ...records];
}

/** Like PostgreSQL, it stops silently at a missing record, and fails only if it has not reached the time. */
export function replay(data, at) {
  for (const { position, time, row, password } of data.loaded ?? []) {
    if (position <= data.offset) continue;
    if (position > data.offset + 1) break;
    if (time > Date.parse(at)) return;
    Object.assign(data, { offset: position, time, password: password ?? data.password });
    if (row !== undefined) data.rows.push(row);
  }
  if (at && !(data.time >= Date.parse(at))) throw new Error('recovery ended before its target');
}

class LoggedDatabase extends Database {
  /** The rows that clients could read, from each time on. */
  states = [];
  /** When each failover took place. */
  failovers = [];
  rewoundAt = 0;

  #record(data, record) {
    data.log = [...(data.log ?? []), { position: data.offset, time: this.world.clock.now(), ...record }];
  }

  append(data, record) {
    data.offset++;
    this.#record(data, record);
  }

  observe() {
    if (this.serving) this.states.push({ time: this.world.clock.now(), rows: [...this.serving.data.rows] });
  }

  write({ isLogged = true } = {}) {
    const { data } = this.serving ?? {};
    const before = data?.offset;
    super.write();
    if (data?.offset === before) return;
    this.#record(data, isLogged ? { row: data.rows.at(-1) } : { isUnreplayable: true });
    this.observe();
  }

  /** Loses up to `count` records. A follower that takes over begins a new term, but a volume that is rolled back does not. */
  rewind(count, { isFailover }) {
    const { data } = this.serving;
    const { term = 1, log = [], termEnds = {} } = data;
    const last = log.findLast((each) => each.password || each.isUnreplayable)?.position ?? 0;
    data.offset = Math.max(data.offset - count, last, data.oldest ?? 0, ...Object.values(termEnds));
    const lost = log.filter(({ position }) => position > data.offset).map(({ row }) => row);
    Object.assign(data, {
      rows: data.rows.filter((row) => !lost.includes(row)),
      log: log.filter(({ position }) => position <= data.offset),
      ...(isFailover && { term: term + 1, termEnds: { ...termEnds, [term]: data.offset } }),
    });
    for (const state of this.states) state.lost = [...(state.lost ?? []), ...lost];
    if (isFailover) this.failovers.push(this.world.clock.now());
    this.rewoundAt = this.world.clock.now();
    this.oracle.excuse();
    this.observe();
  }
}

class LoggedContainers extends Containers {
  #onFiles(data, [verb, term, at], input) {
    if (verb === 'load-log') return loadLog(data, input);
    if (verb === 'room') return String(this.database.setup.isCramped ? 1 : 2 ** 40);
    replay(data, at);
    data.loaded = data.loaded?.filter(({ position }) => position > data.offset);
    if (verb === 'replay') return '';
    Object.assign(data, { loaded: undefined, oldest: data.offset, term: Number(term) + 1 });
    return line({ position: data.offset, time: data.time && timeText(data.time) });
  }

  profileCommand(pod, words, input, process) {
    const { database } = this;
    const [verb, ...args] = words;
    if (['load-log', 'room', 'replay', 'recover'].includes(verb))
      return this.#onFiles(database.volumeOf(pod, 'data').data, words, input);
    if (!['survey', 'count', 'mark', 'save-log', 'unreplayable', 'digest'].includes(verb))
      return super.profileCommand(pod, words, input, process);
    const { data } = this.member(pod);
    const { rows, term = 1, termEnds = {}, oldest = 0 } = data;
    const id = data.id.replace('-', '');
    if (verb === 'survey') return `data\tdata\t/data\nidentity\t${id}\nstate\t${rows.length}\n`;
    if (verb === 'count') return `rows\t${rows.length}\t${args[0] || rows.length}\n`;
    if (verb === 'mark') {
      database.append(data, {});
      const time = timeText(database.world.clock.now() - 1);
      return line({
        database: id,
        time,
        marked: data.offset,
        position: data.offset,
        term,
        termEnds,
        oldest,
        started: timeText(Math.max(database.rewoundAt, Date.parse(pod.metadata.creationTimestamp))),
      });
    }
    const [from, to] = args.map(Number);
    if (verb === 'digest') return from < oldest ? '' : JSON.stringify(data.log.find(({ position }) => position === to));
    const records = data.log.filter(({ position }) => position > from && position <= to);
    if (verb === 'unreplayable') return records.some((each) => each.isUnreplayable) ? 'an unlogged write\n' : '';
    if (from < oldest) throw new Error('the log is gone');
    return line({ from, records });
  }
}

function useLoggedProfile(setup) {
  useModelProfile(setup);
  Object.assign(PROFILES.find(({ name }) => name === setup.engine).backup, {
    count: model('count', '{state}'),
    recover: model('recover', '{term}', '{at}'),
    log: {
      mark: model('mark'),
      save: model('save-log', '{from}', '{to}'),
      digest: model('digest', '{marked}', '{to}'),
      load: model('load-log'),
      unreplayable: model('unreplayable', '{from}', '{to}'),
      batches: { room: model('room'), replay: model('replay', '{term}', '{at}') },
    },
  });
}

export const logged = { useModelProfile: useLoggedProfile, Database: LoggedDatabase, Containers: LoggedContainers };
