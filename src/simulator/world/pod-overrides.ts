import type { PodView, Runtime } from '../../node/runtimes/runtime.ts';

/** Changes how simulated pods behave by giving them extra annotations, such as `simulate.perdure.dev/never-ready`. */
export interface PodOverrides {
  annotations(pod: PodView): Readonly<Record<string, string>>;
  /** Calls the listener when the annotations for running pods may have changed. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}

export const NO_POD_OVERRIDES: PodOverrides = { annotations: () => ({}), onChange: () => () => {} };

/** Wraps a runtime so that its pods also get the annotations from `podOverrides`. */
export function withPodOverrides(runtime: Runtime, podOverrides: PodOverrides): Runtime {
  if (podOverrides === NO_POD_OVERRIDES) return runtime;
  const pods = new Map<string, PodView>();
  const annotated = (pod: PodView): PodView => ({
    ...pod,
    metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, ...podOverrides.annotations(pod) } },
  });
  podOverrides.onChange(() => {
    for (const pod of pods.values()) runtime.podChanged?.(annotated(pod));
  });
  const methods: Partial<Runtime> = {
    createSandbox(spec) {
      pods.set(spec.uid, spec.pod);
      return runtime.createSandbox({ ...spec, pod: annotated(spec.pod) });
    },
    removeSandbox(uid) {
      pods.delete(uid);
      return runtime.removeSandbox(uid);
    },
    podChanged(pod) {
      if (pods.has(pod.metadata.uid)) pods.set(pod.metadata.uid, pod);
      runtime.podChanged?.(annotated(pod));
    },
    pullImage: (reference, policy, wanted) =>
      runtime.pullImage(reference, policy, wanted && { ...wanted, pod: annotated(wanted.pod) }),
  };
  return new Proxy(runtime, {
    get(target, property) {
      const own = (methods as Record<string | symbol, unknown>)[property];
      if (own !== undefined) return own;
      const value = Reflect.get(target, property, target) as unknown;
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
