import type { Informer } from '../../client/informer.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Program } from '../world/program.ts';

/** One program's informer cache for one resource. */
export interface Cache {
  /** The names of the program and the resource. */
  readonly name: string;
  /** The API group and resource, such as `core/pods`. */
  readonly resource: string;
  /** False until the initial list has completed. */
  readonly synced: boolean;
  readonly revision: number;
  /** Whether the object is within the scope of the program's watch. */
  covers(object: KubeObject): boolean;
  list(): readonly KubeObject[];
}

interface Reader {
  readonly program: Program;
  readonly informers: InformerFactory;
  readonly coversPod: (pod: KubeObject) => boolean;
}

/** The caches of all running programs. */
export class Caches {
  #readers: Reader[] = [];

  /** Registers a program's informers. Pass `coversPod` if it watches only some pods. */
  add(program: Program, informers: InformerFactory, coversPod: (pod: KubeObject) => boolean = () => true): void {
    this.#readers.push({ program, informers, coversPod });
    program.onKill(() => {
      this.#readers = this.#readers.filter((reader) => reader.program !== program);
    });
  }

  /** All current caches, in a fixed order. */
  all(): readonly Cache[] {
    return cachesOf(this.#readers);
  }

  /** Picks one cache, using `turn` as an index that wraps around. Returns null if there are no caches. */
  nth(turn: number): Cache | null {
    const count = this.#readers.reduce((sum, { informers }) => sum + informers.size, 0);
    let left = count === 0 ? 0 : turn % count;
    for (const reader of this.#readers) {
      if (left >= reader.informers.size) left -= reader.informers.size;
      else return new InformerCache(reader, [...reader.informers.all()][left]!);
    }
    return null;
  }

  /** Returns the caches of a program, given its name without the `#…` suffix, such as `kube-dns`. */
  of(program: string): readonly Cache[] {
    return cachesOf(this.#readers.filter((reader) => reader.program.name.startsWith(`${program}#`)));
  }
}

function cachesOf(readers: readonly Reader[]): readonly Cache[] {
  return readers.flatMap((reader) =>
    [...reader.informers.all()].map((informer) => new InformerCache(reader, informer)),
  );
}

class InformerCache implements Cache {
  readonly name: string;
  readonly resource: string;
  readonly #informer: Informer;
  readonly #coversPod: ((pod: KubeObject) => boolean) | null;

  constructor({ program, coversPod }: Reader, informer: Informer) {
    const { group, resource } = informer.target;
    this.name = `${program.name} ${resource}`;
    this.resource = `${group === '' ? 'core' : group}/${resource}`;
    this.#informer = informer;
    this.#coversPod = group === '' && resource === 'pods' ? coversPod : null;
  }

  get synced(): boolean {
    return this.#informer.synced;
  }

  get revision(): number {
    return this.#informer.revision;
  }

  covers(object: KubeObject): boolean {
    return this.#coversPod === null || this.#coversPod(object);
  }

  list(): readonly KubeObject[] {
    return this.#informer.list();
  }
}
