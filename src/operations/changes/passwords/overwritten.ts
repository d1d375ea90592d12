// After a rotation, Helm or a GitOps controller may write another password to the Secret, which the database rejects.
// This file finds the database's password, and chooses the rotation that makes both agree again.
import { ENGINES } from '../../accounts/engines.ts';
import type { Report } from '../../accounts/reports.ts';
import { holdersOf, keyText, readSources, valuesIn } from '../../accounts/sources.ts';
import { type Run, refuse } from '../change.ts';
import { whyExpired } from './obstacles.ts';
import { refuseIf } from './preflight.ts';
import type { Rotation } from './record.ts';
import { type Inspected, inspect, ServerError, serversOf } from './servers.ts';

export interface Repair {
  readonly rotation: Rotation;
  /** The password to put back in the Secret first, if the Secret has neither of the rotation's. */
  readonly interim?: string;
}

export const orNone = (error: unknown): readonly never[] => {
  if (error instanceof ServerError) return [];
  throw error;
};

/** The passwords that the members were started with. */
async function inContainers(run: Run, rotation: Rotation): Promise<readonly string[]> {
  const servers = await serversOf(run, rotation).catch(orNone);
  const sources = await readSources(
    run.context,
    run.options.namespace,
    servers.map(({ pod }) => pod),
  );
  const found: string[] = [];
  for (const { pod, container, valuesOf } of servers)
    found.push(...(await valuesOf(holdersOf(valuesIn(container, pod.spec, sources), rotation.secret)).catch(orNone)));
  return found;
}

const acceptsOne = ({ accepts }: Report): boolean => ['old', 'new', 'both'].includes(accepts);

/**
 * Returns a repair, or undefined if no member is known to reject the password in the Secret.
 * @param fresh has the Secret's password as `old`, and a generated one as `new`
 * @param wanted the password that the user gave
 * @throws OperationError if the database's password is not known, and cannot be replaced without it
 */
export async function planRepair(run: Run, fresh: Rotation, wanted: string | undefined): Promise<Repair | undefined> {
  const { old: inSecret, new: generated, secret, profile } = fresh;
  const between = (old: string, next: string): Rotation => ({ ...fresh, old, new: next, isRecovery: true });
  const tryBoth = (other: string): Promise<readonly Inspected[]> =>
    inspect(run, between(inSecret, other)).catch(orNone);
  const candidates = new Set([wanted ?? [], await inContainers(run, fresh)].flat().filter((each) => each !== inSecret));
  for (const actual of candidates) {
    const servers = await tryBoth(actual);
    if (!servers.every(acceptsOne) || !servers.some(({ accepts }) => accepts === 'new')) continue;
    if (wanted === actual) return { rotation: between(inSecret, actual) };
    if (wanted === inSecret) return { rotation: between(actual, inSecret) };
    if (servers.some(({ accepts }) => accepts === 'old'))
      refuse(
        `only some members accept the password in ${keyText(secret)}. Pass it with --password-file, so that all do. Then rotate again`,
      );
    return { rotation: between(actual, wanted ?? generated), interim: actual };
  }
  const servers = await tryBoth(generated);
  refuseIf(whyExpired(servers, fresh));
  if (servers.length === 0 || !servers.every(({ accepts }) => accepts === 'neither')) return undefined;
  // The scripts ran, so the administrator can log in. Only a database with one password for each account can replace
  // it without knowing it.
  if (ENGINES.get(profile)?.overlap !== 'none')
    refuse(
      `the database rejects the password in ${keyText(secret)}. Pass the one that it accepts with --password-file`,
    );
  return { rotation: wanted === inSecret ? between(generated, inSecret) : between(inSecret, wanted ?? generated) };
}
