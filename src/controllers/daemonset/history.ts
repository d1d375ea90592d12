import type { Client } from '../../client/client.ts';
import type { Informer } from '../../client/informer.ts';
import { CONTROLLER_REVISIONS, DAEMON_SETS } from '../../client/resources.ts';
import type { WriteTracker } from '../../client/write-tracker.ts';
import { isStatus } from '../../schema/status.ts';
import { deleteObserved } from '../framework/delete-observed.ts';
import { controllerReference } from '../framework/owners.ts';
import { decideClaims, Ownership } from '../framework/ownership.ts';
import {
  type ControllerRevision,
  REVISION_LABEL,
  revisionData,
  storedBytes,
  templateBytes,
} from '../framework/revision-data.ts';
import { selects } from '../framework/selector.ts';
import { templateHash } from '../framework/template-hash.ts';
import { DAEMON_SET, type DaemonSet } from './types.ts';

export interface Revisions {
  readonly current: ControllerRevision;
  readonly old: readonly ControllerRevision[];
}

const highest = (revisions: readonly ControllerRevision[]): number =>
  revisions.reduce((most, { revision }) => Math.max(most, revision), 0);

/** Stores a DaemonSet's template history as ControllerRevisions (upstream: pkg/controller/daemon/update.go). */
export class History {
  readonly #client: Client;
  readonly #tracker: WriteTracker;
  readonly #revisions: Informer<ControllerRevision>;
  readonly #ownership: Ownership<ControllerRevision>;

  constructor(client: Client, informer: Informer<ControllerRevision>, tracker: WriteTracker) {
    this.#client = client;
    this.#tracker = tracker;
    this.#revisions = informer;
    this.#ownership = new Ownership({ client, tracker, informer, owner: { ...DAEMON_SET, resource: DAEMON_SETS } });
  }

  /**
   * Finds or creates the ControllerRevision of the current template, and returns it with the older revisions.
   *
   * A revision is named after a hash of the template and the DaemonSet's collision count. If a different template
   * already has that name, this method returns null and calls `collided` to store a higher count, so that the next pass
   * tries another name.
   */
  async resolve(
    set: DaemonSet,
    checkLive: () => Promise<void>,
    collided: (count: number) => Promise<void>,
  ): Promise<Revisions | null> {
    const claims = decideClaims(set, this.#ownership.candidates(set), ({ metadata }) =>
      selects(set.spec.selector, metadata.labels),
    );
    const all = await this.#ownership.claim(set, claims, checkLive);
    const bytes = templateBytes(set.spec.template);
    const same = all.filter((revision) => storedBytes(revision) === bytes);
    const found = same.find(({ revision }) => revision === highest(same));
    const old = all.filter((revision) => revision !== found);
    const number = highest(old) + 1;
    if (found === undefined) {
      const created = await this.#create(set, number, collided);
      return created && { current: created, old };
    }
    if (found.revision >= number) return { current: found, old };
    const renumbered = { ...found, revision: number };
    return { current: this.#record(set, await this.#client.update(this.#target(set), renumbered)), old };
  }

  async #create(
    set: DaemonSet,
    revision: number,
    collided: (count: number) => Promise<void>,
  ): Promise<ControllerRevision | null> {
    const { template } = set.spec;
    const { collisionCount } = set.status ?? {};
    const { annotations, namespace = '', name: setName } = set.metadata;
    const hash = templateHash(template, collisionCount);
    const name = `${setName}-${hash}`;
    const wanted: ControllerRevision = {
      apiVersion: 'apps/v1',
      kind: 'ControllerRevision',
      metadata: {
        name,
        namespace,
        labels: { ...template.metadata?.labels, [REVISION_LABEL]: hash },
        ...(annotations && { annotations }),
        ownerReferences: [controllerReference(set, DAEMON_SET)],
      },
      data: revisionData(template),
      revision,
    };
    try {
      return this.#record(set, await this.#client.create<ControllerRevision>(this.#target(set), wanted));
    } catch (error) {
      if (!isStatus(error, 'AlreadyExists')) throw error;
    }
    const taken = await this.#client.get<ControllerRevision>(this.#target(set), name);
    if (storedBytes(taken) === templateBytes(template)) return taken;
    await collided((collisionCount ?? 0) + 1);
    return null;
  }

  /** Deletes the oldest revisions beyond the history limit, except those that pods still use. */
  async truncate(set: DaemonSet, old: readonly ControllerRevision[], live: ReadonlySet<string>): Promise<void> {
    const excess = old.length - (set.spec.revisionHistoryLimit ?? 10);
    if (excess <= 0) return;
    const unused = old.filter(({ metadata }) => !live.has(metadata.labels?.[REVISION_LABEL] ?? ''));
    for (const revision of unused.sort((a, b) => a.revision - b.revision).slice(0, excess)) {
      await deleteObserved(this.#client, this.#target(set), revision);
      this.#tracker.recordDelete(set.metadata.uid ?? '', this.#revisions, revision);
    }
  }

  #record(set: DaemonSet, revision: ControllerRevision): ControllerRevision {
    this.#tracker.record(set.metadata.uid ?? '', this.#revisions, revision);
    return revision;
  }

  #target({ metadata }: DaemonSet) {
    return { ...CONTROLLER_REVISIONS, namespace: metadata.namespace! };
  }
}
