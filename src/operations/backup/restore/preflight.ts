// What each mode checks in the cluster before it changes anything.

import { NAMESPACES } from '../../../client/resources.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { accepts, refuseUnlessAccepted } from '../../custody/risks.ts';
import { referenceTo } from '../../workload/workload.ts';
import { warnOfDeniedDns } from './dns.ts';
import { checkInPlace, currentOf } from './in-place.ts';
import type { ModeName } from './mode.ts';
import { checkPlace, checkVacant, type IsLeftOver } from './place.ts';
import type { Request } from './request.ts';
import {
  checkDependents,
  checkLogHasAllRows,
  checkOtherServers,
  checkReplicaData,
  warnOfSideEffects,
} from './side-effects.ts';
import { checkSpareVolumes } from './spare-volumes.ts';
import { type Target, TEST_LABEL } from './target.ts';

async function checkReserved(context: Context, namespace: string): Promise<void> {
  const found = await context.client.get(NAMESPACES, namespace).catch(failedTo(context, `cannot test in ${namespace}`));
  if (found.metadata.labels?.[TEST_LABEL] !== 'true')
    throw new OperationError(
      `${namespace} is not reserved for restore tests, which overwrite and delete objects. To reserve it: kubectl label namespace ${namespace} ${TEST_LABEL}=true`,
    );
}

/** @throws OperationError if a test could overwrite a namespace or a volume that is not reserved for tests */
export async function checkSetAside(context: Context, target: Target, testIn: string | undefined): Promise<void> {
  if (testIn !== undefined) await checkReserved(context, testIn);
  await checkSpareVolumes(context, target);
}

type Preflight = (context: Context, request: Request, target: Target, isLeftOver: IsLeftOver) => Promise<void>;

const beforeTest: Preflight = async (context, _request, target, isLeftOver) => {
  await checkVacant(context, target, isLeftOver);
};

const beforeCreating: Preflight = async (context, _request, target, isLeftOver) => {
  await checkPlace(context, target, isLeftOver);
  await warnOfDeniedDns(context, target);
};

async function checkStartsAgain(context: Context, target: Target): Promise<void> {
  if (target.set.spec.replicas !== 0) return;
  const current = await currentOf(context, target);
  if (current === null || current.spec.replicas === 0) return;
  refuseUnlessAccepted(
    context,
    'downtime',
    `the backup was taken while ${referenceTo(target.set)} was scaled to 0, so the restore would leave it stopped. Scale it to 0 first, and up again afterwards`,
  );
}

const beforeReplacing: Preflight = async (context, { options, stored: { backup }, undoes }, target, isLeftOver) => {
  await checkInPlace(context, target, backup, isLeftOver);
  await warnOfDeniedDns(context, target);
  // A side effect must not keep the previous data from coming back.
  if (undoes !== undefined) return;
  await checkStartsAgain(context, target);
  if (!accepts(options, 'replica-data')) await checkReplicaData(context, target);
  if (!accepts(options, 'other-server')) checkOtherServers(backup);
  await checkDependents(context, target);
  await checkLogHasAllRows(context, target, backup);
  await warnOfSideEffects(context, target, backup);
};

/** Each rejects with an OperationError if the backup cannot be restored to the target. A resumed restore skips them. */
export const PREFLIGHT: Readonly<Record<ModeName, Preflight>> = {
  test: beforeTest,
  create: beforeCreating,
  swap: beforeReplacing,
  overwrite: beforeReplacing,
};
