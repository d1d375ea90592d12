import { closeSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import type { Clock } from '../../../base/clock.ts';

/** The cluster's DNS names, as entries for pods' hosts files. */
export interface PodNames {
  hostsFor(namespace: string): readonly { readonly ip: string; readonly names: readonly string[] }[];
  /** Calls the listener after every change. Returns a function that unsubscribes. */
  onChange(listener: (namespace: string) => void): () => void;
}

/** A pod's hosts file. `own` is the pod's own content, without the cluster names. */
export interface PodHosts {
  readonly namespace: string;
  readonly path: string;
  readonly own: string;
}

/** Keeps the hosts files up to date for pods without cluster DNS. The changes of one event loop turn are written together. */
export class HostsFiles {
  readonly #names: PodNames;
  readonly #clock: Clock;
  readonly #pods = new Map<string, PodHosts & { written: string }>();
  #unsubscribe: (() => void) | null = null;
  #due = false;

  constructor(names: PodNames, clock: Clock) {
    this.#names = names;
    this.#clock = clock;
  }

  start(): void {
    this.#unsubscribe ??= this.#names.onChange(() => {
      if (this.#due) return;
      this.#due = true;
      this.#clock.defer(() => {
        this.#due = false;
        this.#writeAll();
      });
    });
  }

  /** Starts maintaining a pod's file. The file is up to date when this returns. */
  add(uid: string, pod: PodHosts): void {
    this.#pods.set(uid, { ...pod, written: '' });
    this.#writeAll();
  }

  remove(uid: string): void {
    this.#pods.delete(uid);
  }

  stop(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = null;
    this.#pods.clear();
  }

  #writeAll(): void {
    const texts = new Map<string, string>();
    for (const pod of this.#pods.values()) {
      let text = texts.get(pod.namespace);
      if (text === undefined) {
        text = this.#names
          .hostsFor(pod.namespace)
          .map(({ ip, names }) => `${ip}\t${names.join(' ')}\n`)
          .join('');
        texts.set(pod.namespace, text);
      }
      if (text === pod.written) continue;
      writeInPlace(pod.path, text === '' ? pod.own : `${pod.own}\n# Names of the cluster.\n${text}`);
      pod.written = text;
    }
  }
}

/**
 * Overwrites a hosts file in place. The file is bind-mounted into containers, so they would not see a new file that was
 * renamed over it. Truncation comes after the write, so that readers never find the file empty.
 */
function writeInPlace(path: string, text: string): void {
  let file: number;
  try {
    file = openSync(path, 'r+');
  } catch {
    // There is no file to update if the pod's directory was removed before the pod's sandbox.
    return;
  }
  try {
    const bytes = Buffer.from(text);
    writeSync(file, bytes, 0, bytes.length, 0);
    ftruncateSync(file, bytes.length);
  } catch {
    // The disk is full. The file stays stale until the next change.
  } finally {
    closeSync(file);
  }
}
