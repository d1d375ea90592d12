import type { KubeObject } from '../../schema/object.ts';
import type { ObjectHistory } from '../observe/history.ts';
import type { JournalEntry } from '../observe/journal.ts';

const PODS = 'core/pods/';

/** Reconstructs the pods that a namespace had at past revisions, to show what a controller might have seen. */
export class SeenPods {
  readonly #history: ObjectHistory;
  readonly #names = new Map<string, Set<string>>();

  constructor(history: ObjectHistory) {
    this.#history = history;
  }

  on(entry: JournalEntry): void {
    if (entry.kind !== 'write' || entry.event.type === 'delete' || !entry.event.key.startsWith(PODS)) return;
    const { namespace = '', name = '' } = entry.event.entry.value.metadata;
    let names = this.#names.get(namespace);
    if (names === undefined) {
      names = new Set();
      this.#names.set(namespace, names);
    }
    names.add(name);
  }

  /** Returns several snapshots of the pods: one at revision `low`, and one for each later pod change up to `high`. */
  between(namespace: string, low: number, high: number): readonly (readonly KubeObject[])[] {
    const keys = [...(this.#names.get(namespace) ?? [])].map((name) => `${PODS}${namespace}/${name}`);
    const moments = new Set([low]);
    for (const key of keys) {
      const versions = this.#history.versions(key);
      for (let i = versions.length - 1; i >= 0 && versions[i]!.revision > low; i--) {
        if (versions[i]!.revision <= high) moments.add(versions[i]!.revision);
      }
    }
    return [...moments].map((revision) => keys.flatMap((key) => this.#history.at(key, revision) ?? []));
  }
}
