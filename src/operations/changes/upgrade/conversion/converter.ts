// The converter pod converts a copy of the data. It has one container with the old image and one with the new image.

import { PODS } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { asMember } from '../../../backup/restore/loader.ts';
import { type Context, OperationError } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { create, type Recorded, removeHelper } from '../../../custody/created.ts';
import type { Converted, Converter, Recipe } from '../../../databases/converter.ts';
import { compare } from '../../../databases/upgrade-paths.ts';
import { containerFor, type DataProfile } from '../../../members/index.ts';
import { nameOf } from '../../../workload/objects.ts';
import { admitted, admittedWithin } from '../../../workload/pods/admit.ts';
import { helperPod, type Resources } from '../../../workload/pods/helper-pod.ts';
import { bySize } from '../../../workload/pods/sizes.ts';
import { untilPod } from '../../../workload/pods/wait.ts';
import { helperAt, type Member } from '../../../workload/transfer/member.ts';
import { selectorOf } from '../../volumes/placement.ts';
import { IDLE } from '../sort-order.ts';

const WORK = 'perdure-upgrade';
const START_MS = 15 * 60_000;
/**
 * The converter pod's resource requests. They are small because the pod must be scheduled while the database pod is
 * still running. The converter stays idle until the database stops.
 */
const REQUESTS = { cpu: '10m', memory: '64Mi' };

export interface Conversion extends Pick<Converter, 'product' | 'tool' | 'manager'> {
  /** The member whose volumes are converted. */
  readonly primary: string;
  readonly profile: DataProfile;
  readonly image: string;
  /** `from` and `to` are major versions. */
  readonly from: string;
  readonly to: string;
  readonly recipe: Recipe;
  /** The names of the volumes with the database's files. */
  readonly volumes: readonly string[];
  /** Those of the running primary, which include the defaults of a LimitRange. */
  readonly resources: Resources;
  readonly patienceMs: number;
}

/** What the pod needs, for an upgrade or a migration. */
type ConverterPod = Pick<Conversion, 'profile' | 'image' | 'volumes' | 'resources' | 'patienceMs'> & {
  readonly recipe: Pick<Recipe, 'serveOld'>;
  /** The user of the new image, for a pod that names none. The old image may have another, who cannot read the files. */
  readonly user?: number | undefined;
};

interface Place {
  readonly set: StatefulSet;
  readonly node?: string | undefined;
  claimOf(volume: string): string;
}

function podFor(
  { profile, image, recipe, volumes, resources, user }: ConverterPod,
  { set, node, claimOf }: Place,
  requests: object,
): KubeObject {
  const member = asMember(set, containerFor(set, profile)!);
  const { env, envFrom, securityContext, imagePullPolicy, volumeMounts = [] } = member;
  const common = {
    env,
    envFrom,
    securityContext: user === undefined ? securityContext : { ...securityContext, runAsUser: user },
    imagePullPolicy,
    resources: { ...resources, requests },
    volumeMounts: [...volumeMounts.filter(({ name }) => volumes.includes(name)), { name: WORK, mountPath: `/${WORK}` }],
  };
  return helperPod(
    set,
    { name: `${nameOf(set)}-upgrade` },
    {
      ...(node && {
        affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: selectorOf({ node }) } },
      }),
      terminationGracePeriodSeconds: 1,
      volumes: [
        ...volumes.map((name) => ({ name, persistentVolumeClaim: { claimName: claimOf(name) } })),
        { name: WORK, emptyDir: {} },
      ],
      containers: [
        { ...common, name: 'new', image, command: IDLE },
        { ...common, name: 'old', image: member.image, command: recipe.serveOld },
      ],
    },
  );
}

const fullSized = (conversion: Conversion, place: Place): readonly KubeObject[] =>
  [REQUESTS, conversion.resources.requests].map((requests) => podFor(conversion, place, requests));

const anySized = (conversion: ConverterPod, place: Place): readonly KubeObject[] => [
  podFor(conversion, place, REQUESTS),
  ...bySize(podFor(conversion, place, conversion.resources.requests)),
];

const withoutClaims = (conversion: Conversion, set: StatefulSet, node?: string): [Conversion, Place] => [
  { ...conversion, volumes: [] },
  { set, node, claimOf: () => '' },
];

/** The converter with the primary's limits, as admission would leave it. @throws OperationError if it is rejected */
export async function plannedConverter(
  context: Context,
  conversion: Conversion,
  set: StatefulSet,
): Promise<KubeObject> {
  const pod = await admitted(context, set, fullSized(...withoutClaims(conversion, set)));
  return context.client.create<KubeObject>({ ...PODS, namespace: set.metadata.namespace ?? '' }, pod, { dryRun: true });
}

/** @throws OperationError if not even the smallest converter is admitted */
export async function checkConverterFits(context: Context, conversion: Conversion, set: StatefulSet): Promise<void> {
  await admittedWithin(context, set, anySized(...withoutClaims(conversion, set)), conversion.patienceMs);
}

interface RunningConverter {
  /** Converts the volumes, and then deletes the pod. */
  convert(): Promise<Omit<Converted, 'warning'>>;
  stop(): Promise<void>;
}

/** Pulls and checks the new image on a node, for a converter that can start only once the database is down. */
export async function tryConverter(
  run: Recorded,
  conversion: Conversion,
  set: StatefulSet,
  node?: string,
): Promise<void> {
  await (await startConverter(run, ...withoutClaims(conversion, set, node))).stop();
}

/**
 * Starts the largest converter pod that is admitted. `isUrgent` means that the database is down.
 * @throws OperationError
 */
export async function startConverterPod(
  run: Recorded,
  conversion: ConverterPod,
  place: Place,
  { isUrgent = false } = {},
): Promise<{ readonly old: Member; readonly new: Member; stop(): Promise<void> }> {
  const { context } = run;
  const { patienceMs } = conversion;
  const pod = await admittedWithin(context, place.set, anySized(conversion, place), patienceMs, isUrgent);
  const [namespace, name] = [place.set.metadata.namespace ?? '', nameOf(pod)];
  const pods = { ...PODS, namespace };
  await create(run, pods, pod, { patienceMs, isUrgent });
  await untilPod(context, {
    namespace,
    name,
    isHelper: true,
    withinMs: Math.max(START_MS, patienceMs),
    patienceMs,
    holds: ({ status }) => status.containerStatuses?.every(({ state }) => state?.running !== undefined) ?? false,
  });
  const inside = (container: string): Member =>
    helperAt(context, { namespace, pod: name, container }, async (command) => ({ command, secrets: {} }));
  return { old: inside('old'), new: inside('new'), stop: () => removeHelper(run, namespace, name) };
}

/** Also checks the new image's version. */
export async function startConverter(
  run: Recorded,
  conversion: Conversion,
  place: Place,
  urgency = {},
): Promise<RunningConverter> {
  const { context } = run;
  const { image, to, product, tool, recipe } = conversion;
  const { new: container, stop } = await startConverterPod(run, conversion, place, urgency);
  const version = /\d\S*/.exec(await container.text(recipe.printVersion))?.[0] ?? '0';
  if (compare(version, to) !== 0) throw new OperationError(`${image} has ${product} ${version}, not ${to}`);
  const convert: RunningConverter['convert'] = async () => {
    context.report({ kind: 'waiting', reason: `running ${tool}` });
    const { warning, ...converted } = recipe.outcomeOf(await container.text(recipe.convert));
    if (warning !== undefined) context.warn('next-step', warning);
    await stop();
    return converted;
  };
  return { convert, stop };
}
