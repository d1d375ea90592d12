// Trouble around the database: nodes that die and return, nodes that refuse pods, and a quota without room.
import { NODES } from '../../src/client/resources.ts';
import { isMember, NAMESPACE } from './database.ts';

const QUOTAS = { group: '', version: 'v1', resource: 'resourcequotas', namespace: NAMESPACE };
const REBOOT_MS = 40_000;

export const TROUBLES = ['power-off', 'reboot', 'cordon', 'fill-quota'];

export class Surroundings {
  /** The troubles that last. Each value ends one. */
  #lasting = new Map();

  constructor(scene) {
    this.scene = scene;
  }

  get troubles() {
    return [...this.#lasting.keys()].map((key) => key.split(' ')[0]);
  }

  isPoweredOff = (node) => this.#lasting.has(`power-off ${node}`);

  #pods = () => [...this.scene.world.history.all('core/pods').values()].filter(({ spec }) => spec.nodeName);

  /** A low `pick` prefers the node of a helper pod. */
  #nodeFor(pick) {
    const helpers = this.#pods().filter(({ metadata }) => !isMember(metadata.name));
    const pods = pick < 3 && helpers.length > 0 ? helpers : this.#pods();
    return pods[pick % pods.length]?.spec.nodeName ?? 'n1';
  }

  async #end(key) {
    const end = this.#lasting.get(key);
    this.#lasting.delete(key);
    await end?.();
  }

  async begin(trouble, pick) {
    const { world, database } = this.scene;
    const node = this.#nodeFor(pick);
    const key = trouble === 'fill-quota' ? trouble : `${trouble} ${node}`;
    if (trouble === 'fill-quota') {
      // The quota has room for one pod or none, or it was lowered below what the namespace uses.
      const spare = pick === 2 ? 1 : -(pick % 2);
      const hard = { pods: `${Math.max(0, this.#pods().length + spare)}` };
      await this.scene.apply({ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'pods' }, spec: { hard } });
      this.#lasting.set(key, () => world.client.delete(QUOTAS, 'pods'));
    } else if (trouble === 'cordon') {
      const cordon = (unschedulable) => world.client.patch(NODES, node, 'merge', { spec: { unschedulable } });
      await cordon(true);
      this.#lasting.set(key, () => cordon(false));
    } else {
      database.losePower(node);
      world.machines.get(node).crash();
      this.#lasting.set(key, () => world.machines.get(node).boot());
      if (trouble === 'reboot') world.clock.setTimer(REBOOT_MS, () => void this.#end(key));
    }
  }

  async repair() {
    for (const key of [...this.#lasting.keys()]) await this.#end(key);
  }
}
