import type { AdmissionPlugin, Attributes, Booking } from './plugin.ts';

const NOTHING: readonly Booking[] = [];

/** Runs the admission plugins in order. The plugins that apply are cached per resource and operation. */
export class AdmissionChain {
  readonly #plugins: readonly AdmissionPlugin[];
  readonly #relevant = new Map<string, readonly AdmissionPlugin[]>();
  /**
   * The plugins found by the most recent lookup. One request calls `admit`, `validate` and `charge` in turn, so the
   * later calls can reuse the result.
   */
  #last:
    | (Pick<Attributes, 'kind' | 'subresource' | 'operation'> & { readonly plugins: readonly AdmissionPlugin[] })
    | null = null;

  constructor(plugins: readonly AdmissionPlugin[]) {
    this.#plugins = plugins;
  }

  admit(attributes: Attributes): void {
    for (const plugin of this.#for(attributes)) plugin.admit?.(attributes);
  }

  validate(attributes: Attributes): void {
    for (const plugin of this.#for(attributes)) plugin.validate?.(attributes);
  }

  charge(attributes: Attributes): readonly Booking[] {
    let bookings = NOTHING;
    for (const plugin of this.#for(attributes)) {
      const own = plugin.charge?.(attributes) ?? NOTHING;
      if (own.length > 0) bookings = [...bookings, ...own];
    }
    return bookings;
  }

  #for(attributes: Attributes): readonly AdmissionPlugin[] {
    const { kind, subresource, operation } = attributes;
    const last = this.#last;
    if (last !== null && last.kind === kind && last.subresource === subresource && last.operation === operation) {
      return last.plugins;
    }
    const plugins = this.#find(attributes);
    this.#last = { kind, subresource, operation, plugins };
    return plugins;
  }

  #find({ kind, subresource, operation }: Attributes): readonly AdmissionPlugin[] {
    const resource = subresource === '' ? kind.definition.plural : `${kind.definition.plural}/${subresource}`;
    const key = `${operation} ${resource}`;
    let relevant = this.#relevant.get(key);
    if (relevant === undefined) {
      relevant = this.#plugins.filter(
        (plugin) =>
          plugin.operations.includes(operation) &&
          (plugin.resources.includes('*') || plugin.resources.includes(resource)),
      );
      this.#relevant.set(key, relevant);
    }
    return relevant;
  }
}
