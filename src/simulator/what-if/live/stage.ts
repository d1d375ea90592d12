import type { Target } from '../../../client/client.ts';
import { NODES, PODS, STORAGE_CLASSES } from '../../../client/resources.ts';
import { targetOf } from '../../../client/target-of.ts';
import { revisionData } from '../../../controllers/framework/revision-data.ts';
import type { PodTemplate } from '../../../controllers/statefulset/types.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import type { World } from '../../world/world.ts';
import { createNode, ensureNamespace, foreignProvisioners } from '../manifests.ts';
import type { PodBehavior } from '../pod-behavior.ts';
import type { Stage } from '../stage.ts';
import { settingsFor } from '../stand-ins.ts';
import { WhatIfError } from '../what-if-error.ts';
import { fresh, machineOf, podOf, serviceOf, type Uids, volumeOf } from './objects.ts';
import { learn, runs, start } from './running.ts';
import type { Snapshot } from './snapshot.ts';

/**
 * Builds a scenario's starting point (stage) from a snapshot of a live cluster. The objects are recreated in their
 * observed state, with new UIDs. The pods already exist, so there is no `bringUp` step.
 */
export function stageOfSnapshot(snapshot: Snapshot): Stage {
  return {
    nodes: snapshot.nodes.map((node) => machineOf(node, snapshot.taken.get(node.metadata.name ?? ''))),
    provisionerAliases: foreignProvisioners(
      snapshot.classes.map((one) => ({ ...one, kind: 'StorageClass' }) as KubeObject),
    ),
    startMs: snapshot.takenMs,
    notes: snapshot.notes,
    data: {
      policies: snapshot.policies.map((object) => ({ source: 'the cluster', object })),
      profiles: snapshot.profiles.map((object) => ({ source: 'the cluster', object: fresh(object) })),
      live: snapshot,
    },
    prepare: (world, podBehavior) => new Restoration(snapshot, world, podBehavior).go(),
    bringUp: null,
  };
}

class Restoration {
  readonly #o: Snapshot;
  readonly #world: World;
  readonly #podBehavior: PodBehavior;
  readonly #uids: Uids = new Map();
  /** Maps the `namespace/name` of a set's update revision to the set's template, as stored in the simulated cluster. */
  readonly #templates = new Map<string, PodTemplate>();

  constructor(snapshot: Snapshot, world: World, podBehavior: PodBehavior) {
    this.#o = snapshot;
    this.#world = world;
    this.#podBehavior = podBehavior;
  }

  async go(): Promise<void> {
    const { sets, revisions, budgets, services, volumes, claims, nodes } = this.#o;
    for (const node of nodes) await this.#node(node);
    await this.#classes();
    const namespaces = new Set([...sets, ...this.#o.pods].map(({ metadata }) => metadata.namespace ?? 'default'));
    for (const namespace of namespaces) await this.#namespace(namespace);
    // Skip the Services that a DataPolicy owns, because the simulated DataPolicy controller creates them again.
    for (const service of services)
      if (!service.metadata.ownerReferences?.some(({ kind }) => kind === 'DataPolicy'))
        await this.#create(serviceOf(service));
    for (const budget of budgets) await this.#create(fresh(budget));
    for (const set of sets) await this.#set(set);
    for (const revision of revisions) await this.#create(this.#revision(revision));
    const pods = await this.#pods();
    for (const claim of claims) await this.#withStatus(claim, fresh(claim, this.#uids));
    for (const volume of volumes) await this.#withStatus(volume, volumeOf(volume, this.#uids));
    await Promise.all(pods.map((pod) => start(this.#world, this.#podBehavior, pod)));
  }

  /** Creates the object, and maps its old UID to the new one. */
  async #create(object: KubeObject, oldUid?: string): Promise<KubeObject> {
    const target = this.#target(object);
    try {
      const created = await this.#world.client.create(target, object);
      if (oldUid !== undefined && created.metadata.uid !== undefined) this.#uids.set(oldUid, created.metadata.uid);
      return created;
    } catch (error) {
      const { namespace, name } = object.metadata;
      const where = namespace === undefined ? '' : `${namespace}/`;
      throw new WhatIfError(`${object.kind} ${where}${name} could not be imported: ${(error as Error).message}`);
    }
  }

  #target(object: KubeObject): Target {
    const target = targetOf(object);
    if (target === null) throw new WhatIfError(`${object.apiVersion} ${object.kind} is not a built-in API.`);
    return target;
  }

  async #withStatus(old: KubeObject, object: KubeObject): Promise<KubeObject> {
    const created = await this.#create(object, old.metadata.uid);
    if (old.status === undefined) return created;
    return this.#world.client.update(this.#target(object), { ...created, status: old.status }, 'status');
  }

  async #node(node: KubeObject): Promise<void> {
    const { client, machines } = this.#world;
    const { name = '' } = node.metadata;
    await createNode(this.#world, node);
    const created = await client.get(NODES, name);
    const { volumesAttached: _a, volumesInUse: _u, ...status } = node.status ?? {};
    const { capacity } = machineOf(node, this.#o.taken.get(name));
    const room = capacity === undefined ? {} : { capacity, allocatable: capacity };
    await client.update(NODES, { ...created, status: { ...status, ...room } } as KubeObject, 'status');
    const conditions: readonly { type: string; status: string }[] = node.status?.conditions ?? [];
    if (conditions.some((one) => one.type === 'Ready' && one.status !== 'True')) machines.get(name)?.crash();
  }

  async #classes(): Promise<void> {
    const { client, history } = this.#world;
    for (const { metadata } of history.all('storage.k8s.io/storageclasses').values())
      await client.delete(STORAGE_CLASSES, metadata.name ?? '');
    for (const one of [...this.#o.classes, ...this.#o.priorityClasses]) await this.#create(fresh(one));
  }

  /** Creates the namespace, with empty placeholders for the ConfigMaps, Secrets and ServiceAccounts that its pods need. */
  async #namespace(namespace: string): Promise<void> {
    const { client } = this.#world;
    await ensureNamespace(this.#world, namespace);
    const specs = [
      ...this.#o.pods.filter(({ metadata }) => metadata.namespace === namespace).map(({ spec }) => spec),
      ...this.#o.sets
        .filter(({ metadata }) => metadata.namespace === namespace)
        .map(({ spec }) => spec?.template?.spec),
    ];
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace } };
    for (const object of [account, ...settingsFor(namespace, specs)])
      await client.create(this.#target(object), object).catch((error: unknown) => {
        if (!isStatus(error, 'AlreadyExists')) throw error;
      });
  }

  async #set(set: KubeObject): Promise<void> {
    const created = await this.#create(fresh(set), set.metadata.uid);
    // The copy of the set has a new generation, so observedGeneration cannot be copied as is. Preserve only whether the
    // controller had seen the latest spec.
    const seen = set.status?.observedGeneration === set.metadata.generation;
    const status = { ...set.status, observedGeneration: seen ? created.metadata.generation : 0 };
    await this.#world.client.update(this.#target(created), { ...created, status } as KubeObject, 'status');
    const newest: string | undefined = set.status?.updateRevision;
    if (seen && newest !== undefined)
      this.#templates.set(`${set.metadata.namespace}/${newest}`, created.spec?.template as PodTemplate);
  }

  /**
   * Copies a ControllerRevision. A set's update revision has to match the set's template, but the simulated API server
   * may have applied other defaults to the template than the source cluster did. The update revision is therefore
   * rebuilt from the template as the simulated server stored it.
   */
  #revision(revision: KubeObject): KubeObject {
    const { namespace, name } = revision.metadata;
    const template = this.#templates.get(`${namespace}/${name}`);
    const own = fresh(revision, this.#uids);
    return template === undefined ? own : ({ ...own, data: revisionData(template) } as KubeObject);
  }

  /** Creates all pods on their original nodes. Returns those whose containers were running. */
  async #pods(): Promise<KubeObject[]> {
    const { client } = this.#world;
    const running: KubeObject[] = [];
    for (const pod of this.#o.pods) {
      learn(this.#podBehavior, pod, this.#o.takenMs);
      const created = await this.#withStatus(pod, podOf(pod, this.#uids));
      const { namespace = '', name = '', deletionTimestamp } = pod.metadata;
      if (deletionTimestamp !== undefined) await client.delete({ ...PODS, namespace }, name);
      if (runs(pod)) running.push(created);
    }
    return running;
  }
}
