// Answers the commands that Perdure runs in members, movers, loaders and the converter, from the database model.

import { createHash } from 'node:crypto';
import { sleep } from '../../src/base/clock.ts';
import { pause } from '../../src/operations/base/context.ts';
import { isFindFile } from '../../src/operations/changes/set/find-file.ts';
import { restartOf } from '../../src/operations/databases/day-two.ts';
import { askEach } from '../../src/operations/databases/driver.ts';
import { PROFILES } from '../../src/operations/databases/index.ts';
import { END_OF_OUTPUT } from '../../src/operations/members/transport.ts';
import { readRequest } from '../../src/simulator/backup/containers.ts';
import { copyOf, isMember, versionOf } from './database.ts';

const EXEC_MS = 50;
/** How long the API server tries to reach a dead kubelet. */
const DIAL_MS = 30_000;
const NO_SIGNAL = new AbortController().signal;
const LEASE_MS = 60_000;
const DATA = '/data';
const OMISSION = 'missing\ttable sessions\tit is unlogged\n';
export const model = (...words) => ['model', ...words];
export const sha256 = (text) => createHash('sha256').update(text).digest('hex');
const WIPE = 'rm -rf {} +';

export function peek(input) {
  const first = input.read();
  if (first !== null) input.unshift(first);
  return String(first);
}

/** Replaces the scripts of a built-in profile with the model's commands. What decides from their answers stays. */
export function useModelProfile({ engine, elects, hasManager }) {
  const profile = PROFILES.find(({ name }) => name === engine);
  if (profile === undefined) return;
  const { name, images, unit, discover, whyUnreadable } = profile;
  restartOf(engine).keepLog &&= () => model('keep-log');
  for (const key of Object.keys(profile)) delete profile[key];
  const observe = (session) => askEach(session.members, (each) => session.exec(each, model('status')).then(JSON.parse));
  Object.assign(profile, {
    whyUnreadable,
    name,
    images,
    unit,
    discover,
    votes: false,
    observe: [],
    driver: { observe },
    reports: ['identity', 'link', 'writes', 'soleCopies'],
    handOver: elects || hasManager ? { exec: { command: model('hand-over', '{candidate}') } } : undefined,
    saveBeforeStop: engine === 'redis' ? model('flush') : undefined,
    shutdown: engine === 'postgresql' ? { ask: model('before-stop'), signal: 'INT' } : undefined,
    backup: {
      verbatim: true,
      ...(engine !== 'redis' && { adoptPassword: model('adopt') }),
      ...Object.fromEntries(['survey', 'save', 'load', 'read'].map((each) => [each, model(each)])),
    },
  });
}

/** A backup has the rows and the identity, but nothing of the files or the stream that held them. */
const dumpOf = ({ id, format, rows, password, offset }) =>
  `${JSON.stringify({ id, format, password, offset, rows })}\n`;

export class Containers {
  /** A command is taking long, but is at work. */
  #isSlow = false;

  constructor(database, oracle) {
    Object.assign(this, { database, oracle });
  }

  #overwrite(volume, data, what, process) {
    const had = volume.data;
    Object.assign(volume, { data, layout: undefined });
    if (had === null) return;
    if (what === 'a wipe') this.oracle.wiped(process.step.command, process);
    this.oracle.destroyed(`the volume that ${what} overwrote`);
  }

  member({ metadata: { name, uid } }) {
    const server = this.database.servers.get(name);
    if (server?.uid !== uid || server.data === null) throw new Error('connection refused');
    return server;
  }

  profileCommand(pod, [verb, argument], input, process) {
    const { database } = this;
    if (verb === 'survey') return `data\tdata\t${DATA}\n${database.setup.omitsData ? OMISSION : ''}`;
    if (verb === 'load') {
      const data = { ...JSON.parse(input), files: database.newId() };
      return void this.#overwrite(database.volumeOf(pod, 'data'), data, 'a load', process);
    }
    if (verb === 'adopt')
      return void Object.assign(database.volumeOf(pod, 'data').data, { password: input.split('\n')[1] });
    const server = this.member(pod);
    if (verb === 'status') return JSON.stringify(database.report(server));
    if (verb === 'hand-over') return void database.switchOver(argument);
    if (verb === 'before-stop') return `${DATA}/pid\n${database.setup.dropsSignal ? 'its latest commits' : ''}`;
    if (verb === 'flush') return database.save(server) ?? 'sealed\n';
    return dumpOf({ ...server.data, rows: server.data.rows.filter((row) => !database.isOmitted(row)) });
  }

  /** The scripts of `rotate`. Redis takes its password from its environment, and the others keep it in their data. */
  #accounts(pod, verb, args, input) {
    const server = this.member(pod);
    const [old, next] = input.split('\n');
    const { isInMemory } = this.database;
    const accepted = isInMemory ? server.accepted : [server.data.password, server.data.former];
    const outcome = (password) => (accepted.includes(password) ? 'accepted' : 'rejected');
    if (verb === 'outdated') return server.given === next ? '' : args.at(-1);
    if (verb === 'inspect')
      return `login ${outcome(old)} ${outcome(next)}\n${isInMemory || server.role === 'leader' ? 'writable' : ''}`;
    if (verb === 'add' && isInMemory) server.accepted = [next, ...server.accepted];
    else if (verb === 'add') server.data.password = next;
    if (verb === 'revoke') server.accepted = [next];
    this.database.sync();
    return '';
  }

  mover(pod, script, args, input, process) {
    const { database } = this;
    const at = (path) => {
      const { volumeMounts } = pod.spec.containers[0];
      return database.volumeOf(pod, volumeMounts.find(({ mountPath }) => mountPath.endsWith(path)).name);
    };
    const [verb, path, , to] = args;
    if (script.includes(WIPE) && args.length === 1) return void this.#overwrite(at(verb), null, 'a wipe', process);
    if (script.includes('-print -quit') && args.length === 1) return at(verb).data ? './data\n' : '';
    const text = () => `${JSON.stringify(at(path).data)}\n`;
    // A copy that was made while the server ran is not usable until it has been compared with the stopped source.
    if (['copy', 'receive', 'digest'].includes(verb)) at(verb === 'copy' ? to : path).isUnverified = verb !== 'digest';
    switch (verb) {
      case 'used':
      case 'scan':
        return '1000\n';
      case 'free':
        return `${2 ** 40}\n`;
      case 'recovered':
        return at(path).directories?.['lost+found'] ? 'unreadable\n' : '';
      case 'passwords':
      case 'properties':
      case 'copy-sqlite':
      case 'check-sqlite':
      case 'removed':
      case 'remove':
        return '';
      case 'copy':
        return void this.#overwrite(at(to), copyOf(at(path).data), 'a copy', process);
      case 'send':
      case 'save':
        return text();
      case 'saved':
        return '0\n1 1000\n';
      case 'receive':
      case 'load':
        return void this.#overwrite(at(path), JSON.parse(input), 'a copy', process);
      case 'compare':
        if (input !== text()) throw new Error('the files differ');
        return '';
      case 'digest':
        return `${sha256(text())}\n`;
      default:
        return this.oracle.fail('model', `it has no mover command ${verb}`);
    }
  }

  #converter(pod, script) {
    const version = versionOf(pod.spec.containers[0].image);
    if (!script.includes('TABLES_SQL')) return `pg_upgrade (PostgreSQL) ${version}\n`;
    const volume = this.database.volumeOf(pod, 'data');
    if (volume.data === null) throw new Error('there is no data directory');
    volume.data = { ...volume.data, id: this.database.newId(), format: version.split('.')[0] };
    return `identity ${volume.data.id}\n`;
  }

  answer(pod, words, input, process) {
    // A login from a Secret wraps the command, and takes the first two lines of its input.
    if (words[2]?.startsWith('IFS= read -r user'))
      return this.answer(pod, words.slice(4), input.split('\n').slice(2).join('\n'), process);
    const command = words.slice(words.findIndex((word) => word !== 'env' && !/^PERDURE_\w+=/.test(word)));
    const [program, , script = '', , ...args] = command;
    const { name } = pod.metadata;
    if (program === 'model') return this.profileCommand(pod, command.slice(1), input, process);
    if (program === 'touch') return '';
    if (args[0] === 'activity')
      return `task 1 S 0 ${this.#isSlow ? 100 * this.database.world.clock.monotonic() : 0} 0\n`;
    if (name.endsWith('-mover')) return this.mover(pod, script, args, input, process);
    if (name.endsWith('-upgrade')) return this.#converter(pod, script);
    const [verb, ...rest] = args;
    if (verb === 'shut-down') return this.database.shutDown(this.member(pod)) ?? 'stopped\n';
    if (verb === 'keep-copy')
      return this.database.keepCopy(this.member(pod), rest[0]) ? `${rest[0]}\n${this.member(pod).layout}\n` : '';
    if (verb === 'data-source')
      return `source:${this.member(pod).layout}\n${this.database.hasLoadedCopy(this.member(pod), rest[0]) ? 'confirmed:yes' : ''}\n`;
    if (verb === 'hold-follower') return this.database.holdFollower(this.member(pod), rest[0]);
    if (verb === 'return-files') return this.database.returnFiles(this.member(pod), ...rest);
    if (verb === 'put-back') return this.database.putBack(this.member(pod), rest[0]);
    if (verb === 'delete-copy') return this.database.deleteCopy(this.member(pod), rest[0]);
    if (verb === 'resolve') return rest.map((path) => `${path}\n`).join('');
    if (verb === 'sample' || verb === 'stat') return `${this.member(pod).data.files} - ${DATA}/file\n`;
    if (['inspect', 'add', 'follow', 'revoke', 'outdated'].includes(verb))
      return this.#accounts(pod, verb, args, input);
    if (command.join(' ').includes("'standbys'"))
      return JSON.stringify({ superuser: 'postgres', settings: '', logical: [], standbys: 0, archives: false });
    // The remaining scripts look for changed settings and stray files, and the model has neither.
    return '';
  }

  /** The server keeps its log until the lease ends, or is no longer renewed. */
  async #keepLog(server, { input, output, signal }) {
    const { clock } = this.database.world;
    let resolve = () => {};
    const promise = new Promise((done) => {
      resolve = done;
    });
    let lapse = null;
    const renew = () => {
      lapse?.cancel();
      lapse = clock.setTimer(LEASE_MS, resolve);
    };
    input.read();
    input.on('data', (line) => (String(line).includes('end') ? resolve('ended\nintact\n') : renew()));
    signal.addEventListener('abort', () => resolve());
    const release = this.database.keepLog(server);
    renew();
    output.write('begun\n');
    const lastWords = await promise;
    release();
    if (lastWords) output.write(lastWords);
  }

  /** The heartbeats of helpers go on while another command hangs, as they do on a stalled disk. */
  async #hang(name, [program], signal, process) {
    const { place, forMs } = process?.hang ?? {};
    if (place !== (isMember(name) ? 'member' : 'helper') || program === 'touch') return;
    process.hang = null;
    this.#isSlow = forMs !== undefined;
    await pause({ clock: this.database.world.clock, signal }, forMs ?? 2 ** 30).finally(() => {
      this.#isSlow = false;
    });
  }

  async exec({ pod: name, command }, { input, output, errors, signal = NO_SIGNAL } = {}, process = undefined) {
    const { clock, machines } = this.database.world;
    await sleep(clock, EXEC_MS);
    // A command cannot know how much a wipe has deleted before it failed.
    if (process && command.at(-1) === 'perdure' && peek(input).includes(WIPE)) process.hasWiped = true;
    await this.#hang(name, command, signal, process);
    const pod = this.database.object('core/pods', name);
    if (machines.get(pod?.spec.nodeName)?.on === false) {
      await pause({ clock, signal }, DIAL_MS);
      throw new Error('error dialing backend: i/o timeout');
    }
    const { containerStatuses = [], initContainerStatuses = [] } = pod?.status ?? {};
    if (![...containerStatuses, ...initContainerStatuses].some(({ state }) => state?.running))
      throw new Error(`pod ${name} is not running`);
    if (isFindFile(command) && command.includes(DATA) && this.database.volumeOf(pod, 'data').data) {
      output.write(`${DATA}/file`);
      throw new Error('command terminated with exit code 1');
    }
    if (command.at(-1) !== 'perdure') {
      const printed = this.answer(pod, command, input?.read()?.toString() ?? '', process) ?? '';
      return void output?.write(printed + (command.join().includes(END_OF_OUTPUT) ? END_OF_OUTPUT : ''));
    }
    if (peek(input).includes('keep-log')) return this.#keepLog(this.member(pod), { input, output, signal });
    const { words, data } = await readRequest(input);
    signal.throwIfAborted();
    const [, tag, direction, ...inner] = words;
    const printed = this.answer(pod, inner, data, process) ?? '';
    const measured = direction === 'in' ? data : printed;
    if (direction === 'out') await new Promise((resolve) => output?.write(Buffer.from(measured), resolve));
    const size = `size ${measured.split('\n').length - 1} ${Buffer.byteLength(measured)}`;
    errors?.write(['exit 0', 'copied', size, `sha256 ${sha256(measured)}`].map((line) => `${tag} ${line}\n`).join(''));
    await sleep(clock, EXEC_MS);
  }
}
