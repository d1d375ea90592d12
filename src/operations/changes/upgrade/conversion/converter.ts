// The converter pod converts a copy of the data. It has one container with the old image and one with the new image.

import { PODS } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { create, type Recorded } from '../../../backup/created.ts';
import { admitted } from '../../../backup/pods/admit.ts';
import { helperPod, memberResources } from '../../../backup/pods/helper-pod.ts';
import { untilGone, untilPod } from '../../../backup/pods/wait.ts';
import { asMember } from '../../../backup/restore/loader.ts';
import { nameOf } from '../../../backup/swap/objects.ts';
import { helperAt } from '../../../backup/transfer/member.ts';
import { OperationError } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { deleteOwn } from '../../../custody/effects.ts';
import type { Converter, Recipe } from '../../../databases/converter.ts';
import { compare } from '../../../databases/upgrade-paths.ts';
import { containerFor, type DataProfile } from '../../../members/index.ts';
import { selectorOf } from '../../volumes/placement.ts';
import { IDLE } from '../sort-order.ts';

const WORK = 'perdure-upgrade';
const START_MS = 15 * 60_000;
/**
 * The converter pod's resource requests. They are small because the pod must be scheduled while the database pod is
 * still running. The converter stays idle until the database stops.
 */
const REQUESTS = { cpu: '10m', memory: '64Mi' };

export interface Conversion extends Pick<Converter, 'product' | 'tool'> {
  readonly profile: DataProfile;
  readonly image: string;
  /** `from` and `to` are major versions. */
  readonly from: string;
  readonly to: string;
  readonly recipe: Recipe;
  /** The names of the volumes with the database's files. */
  readonly volumes: readonly string[];
  readonly patienceMs: number;
}

interface Place {
  readonly set: StatefulSet;
  readonly node?: string | undefined;
  claimOf(volume: string): string;
}

function podFor(
  { profile, image, recipe, volumes }: Conversion,
  { set, node, claimOf }: Place,
  requests: object,
): KubeObject {
  const member = asMember(set, containerFor(set, profile)!);
  const { env, envFrom, securityContext, imagePullPolicy, volumeMounts = [] } = member;
  const common = {
    env,
    envFrom,
    securityContext,
    imagePullPolicy,
    resources: { ...memberResources(set), requests },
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

/**
 * Starts the converter pod. The returned function converts the volumes, and then deletes the pod.
 * @throws OperationError
 */
export async function startConverter(
  run: Recorded,
  conversion: Conversion,
  place: Place,
): Promise<() => Promise<{ readonly identity: string | undefined }>> {
  const { context } = run;
  const { image, to, product, tool, recipe, patienceMs } = conversion;
  const variants = [REQUESTS, memberResources(place.set).requests].map((requests) =>
    podFor(conversion, place, requests),
  );
  const pod = await admitted(context, place.set, variants);
  const [namespace, name] = [place.set.metadata.namespace ?? '', nameOf(pod)];
  const pods = { ...PODS, namespace };
  await create(run, pods, pod);
  await untilPod(context, {
    namespace,
    name,
    isHelper: true,
    withinMs: Math.max(START_MS, patienceMs),
    patienceMs,
    holds: ({ status }) => status.containerStatuses?.every(({ state }) => state?.running !== undefined) ?? false,
  });
  const container = helperAt(context, { namespace, pod: name, container: 'new' }, async (command) => ({
    command,
    secrets: {},
  }));
  const version = /\d\S*/.exec(await container.text(recipe.printVersion))?.[0] ?? '0';
  if (compare(version, to) !== 0) throw new OperationError(`${image} has ${product} ${version}, not ${to}`);
  return async () => {
    context.report({ kind: 'waiting', reason: `running ${tool}` });
    const { identity, warning } = recipe.outcomeOf(await container.text(recipe.convert));
    if (warning !== undefined) context.warn(warning);
    await deleteOwn(context, pods, name);
    await untilGone(context, pods, name);
    return { identity };
  };
}
