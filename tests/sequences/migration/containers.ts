// Answers the commands of the migration drivers, and those of movers that copy one directory.
import { migrationOf } from '../../../src/operations/databases/day-two.ts';
import { Containers, model, sha256, useModelProfile } from '../containers.ts';
import { EXTERNAL, settingOf } from './charts.ts';

/** These change the external server, so a fault may follow them as it may an API write. */
const EFFECTS = ['load-dump', 'open', 'discard', 'close'];

export function useModelDriver(setup) {
  useModelProfile(setup);
  const driver = migrationOf(setup.engine);
  Object.assign(driver, {
    describe: model('describe'),
    logIn: () => model('log-in'),
    adoption: async (_, { description }, copy) => ({
      ...{ objections: [], notes: [], finish: [] },
      onNew: model('adopt', copy, description.directory),
    }),
  });
  driver.dump &&= {
    inspect: async (_, { description }) => ({
      objections: description.items > 0 ? [{ why: 'the target is not empty' }] : [],
      notes: [],
    }),
    ...{ dump: () => model('save'), dumped: () => model('dumped'), load: model('load-dump'), loaded: model('loaded') },
    ...{ open: model('open'), discard: (identity) => model('discard', identity), close: model('close') },
  };
}

const contentsOf = ({ rows }) => `holds\trows\t${sha256(rows.join())}\n`;

export class MigratingContainers extends Containers {
  #read(pod, path) {
    const { volume, directory } = this.database.locate(pod, path);
    return `${JSON.stringify(directory ? (volume.directories[directory] ?? null) : volume.directories)}\n`;
  }

  #write(pod, path, content) {
    const { volume, directory } = this.database.locate(pod, path);
    if (directory === '') volume.directories = content;
    else if (content === null) delete volume.directories[directory];
    else volume.directories[directory] = content;
    this.oracle.destroyed(`${path} in ${pod.metadata.name}`);
    return volume;
  }

  #external(server, verb, identity, input) {
    const { volume, data } = server;
    const { loaded } = volume;
    if (verb === 'loaded') return `${contentsOf(loaded ?? { rows: [] })}detail\tidentity\t${loaded?.id}\n`;
    if (verb === 'close') data.isClosed = true;
    if (verb === 'open') {
      if (loaded === undefined || data.rows.length > 0) throw new Error('command terminated with exit code 1');
      server.data = loaded;
      volume.directories[EXTERNAL] = loaded;
    }
    volume.loaded = verb === 'load-dump' ? { ...JSON.parse(input), id: this.database.newId() } : undefined;
    return verb === 'discard' && data.id === identity ? 'opened\n' : '';
  }

  profileCommand(pod, words, input, process) {
    const [verb, first, second] = words;
    const directory = `/data/${settingOf(pod.spec, 'CHART')}`;
    if (EFFECTS.includes(verb)) process.effect = verb;
    if (EFFECTS.includes(verb) || verb === 'loaded') return this.#external(this.member(pod), verb, first, input);
    switch (verb) {
      case 'survey':
        return `data\tdata\t${directory}\n`;
      case 'load':
        return void this.#write(pod, directory, { ...JSON.parse(input), files: this.database.newId() });
      case 'describe': {
        const { data, version } = this.member(pod);
        return `directory\t${directory}\nversion\t${version}\nitems\t${data.rows.length}\nholds\tdatabase app\t${data.id}\n`;
      }
      case 'log-in':
        return this.member(pod) && 'accepted\n';
      case 'dumped':
        return contentsOf(this.member(pod).data);
      case 'adopt':
        this.#write(pod, second, JSON.parse(this.#read(pod, first)));
        return void this.#write(pod, first, null);
      default:
        return super.profileCommand(pod, words, input, process);
    }
  }

  answer(pod, words, input, process) {
    return words.at(-2) === 'sizes'
      ? `${this.database.setup.dataKib ?? 1}\n0\n`
      : super.answer(pod, words, input, process);
  }

  mover(pod, script, args, input, process) {
    const [verb, path, inner, to] = args;
    const at = (where) => this.database.locate(pod, where);
    switch (verb) {
      case 'make':
      case 'give':
      case 'recovered':
        return '';
      case 'outside':
        return Object.keys(at(path).volume.directories)
          .filter((each) => each !== at(inner).directory)
          .join('\n');
      case 'copy':
        this.#write(pod, to, JSON.parse(this.#read(pod, path))).isUnverified = true;
        return '';
      case 'receive':
        this.#write(pod, path, JSON.parse(input)).isUnverified = true;
        return '';
      case 'send':
      case 'save':
        return this.#read(pod, path);
      case 'compare':
        if (input !== this.#read(pod, path)) throw new Error('the files differ');
        return '';
      case 'digest':
        at(path).volume.isUnverified = false;
        return `${sha256(this.#read(pod, path))}\n`;
      default:
        return super.mover(pod, script, args, input, process);
    }
  }

  async exec(request, streams, process) {
    await super.exec(request, streams, process);
    const effect = process?.effect;
    if (effect === undefined) return;
    process.effect = undefined;
    process.scene.trace?.(`    exec ${effect}`);
    await process.afterWrite(++process.writes, process, `exec ${effect}`);
  }
}
