import type { KubeObject } from '../../schema/object.ts';

const listed = (node: KubeObject | null): readonly { readonly name: string }[] => node?.status?.volumesAttached ?? [];

/**
 * Prevents a race between mounting and detaching a volume. A volume may be mounted only once the Node status has it in
 * both of these lists:
 * - `volumesAttached`, written by the attach/detach controller.
 * - `volumesInUse`, written by this agent. The controller does not detach a volume that it sees in this list.
 *
 * A "device" below is a volume's name in these lists.
 */
export class NodeAttachments {
  readonly #report: () => void;
  /** The UIDs of the pods that use each device. */
  readonly #users = new Map<string, Set<string>>();
  /** The devices that an earlier agent reported as in use. */
  #inherited: ReadonlySet<string> = new Set();
  /** The devices that the API is known to list as in use. */
  #reported: ReadonlySet<string> = new Set();
  readonly #waiting = new Set<() => void>();
  #node: KubeObject | null = null;

  /** `report` must write the node status soon, and retry until it succeeds. */
  constructor(report: () => void) {
    this.#report = report;
  }

  /**
   * Call this with the Node at registration. The volumes in its `status.volumesInUse` stay marked as in use until
   * `adoptionDone` is called.
   */
  found(node: KubeObject): void {
    this.#inherited = new Set<string>(node.status?.volumesInUse ?? []);
    this.#reported = this.#inherited;
    this.#node = node;
  }

  /** Call once all pods that were already running when the agent started have registered their volumes with `use`. */
  adoptionDone(): void {
    if (this.#inherited.size === 0) return;
    this.#inherited = new Set();
    this.#report();
  }

  use(uid: string, devices: readonly string[]): void {
    let news = false;
    for (const device of devices) {
      const users = this.#users.get(device);
      if (users !== undefined) users.add(uid);
      else {
        this.#users.set(device, new Set([uid]));
        news = true;
      }
    }
    if (news) this.#report();
  }

  release(uid: string): void {
    let news = false;
    for (const [device, users] of this.#users) {
      if (!users.delete(uid) || users.size > 0) continue;
      this.#users.delete(device);
      news = true;
    }
    if (!news) return;
    this.#report();
    for (const check of [...this.#waiting]) check();
  }

  /** Returns the value for `status.volumesInUse`. Call it just before writing the status. */
  reporting(): readonly string[] {
    const inUse = new Set([...this.#users.keys(), ...this.#inherited]);
    // Until the write is confirmed, only devices in both the old and the new report are certain to be listed in the
    // API.
    this.#reported = new Set([...this.#reported].filter((device) => inUse.has(device)));
    return [...inUse].sort();
  }

  /** Call when the report has been written. `node` is the latest known version. */
  reported(inUse: readonly string[], node: KubeObject): void {
    this.#reported = new Set(inUse);
    this.seen(node);
  }

  seen(node: KubeObject): void {
    const before = this.#node;
    this.#node = node;
    if (this.#waiting.size === 0 && before !== null) return;
    for (const check of [...this.#waiting]) check();
  }

  /** Resolves with true when all devices may be mounted, or with false if the pod `uid` releases them first. */
  whenAttached(uid: string, devices: readonly string[]): Promise<boolean> {
    return new Promise((resolve) => {
      const check = (): void => {
        const wanted = devices.every((device) => this.#users.get(device)?.has(uid) === true);
        if (wanted && !devices.every((device) => this.#mayMount(device))) return;
        this.#waiting.delete(check);
        resolve(wanted);
      };
      this.#waiting.add(check);
      check();
    });
  }

  #mayMount(device: string): boolean {
    return this.#reported.has(device) && listed(this.#node).some(({ name }) => name === device);
  }
}
