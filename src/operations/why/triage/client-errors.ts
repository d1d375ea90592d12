// Reads the probes in the light of the errors that real clients get.
import { kubectl } from '../../base/commands.ts';
import { isOwnedBy } from '../../base/facts/owner.ts';
import { type Finding, fix } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import type { Triage } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';
import { managedBy } from '../../databases/day-two.ts';
import { errorsOf, type RankedGroup, rejectsOwnAddress } from './errors.ts';

const driverOf = ({ profile }: Triage) => managedBy(profile)?.diagnosis?.client;

const matching = (pattern: RegExp | undefined, triage: Triage, world: World): readonly RankedGroup[] =>
  errorsOf(triage, world).filter(({ message }) => pattern?.test(message));

/** A rejection of a member's address is a failure only while the server rejects other addresses too. */
export function withoutOwnRejections(triage: Triage, world: World): Triage {
  const driver = driverOf(triage);
  if (matching(driver?.rejectsAddress, triage, world).some(({ isCurrent }) => isCurrent)) return triage;
  const set = world.statefulSet(triage.namespace, triage.set);
  const memberNamed = (name: string): Pod | undefined =>
    world.observed.pods.find((pod) => pod.metadata.name === name && set !== undefined && isOwnedBy(pod, set));
  const steps = triage.steps.map((step) =>
    step.outcome === 'failed' && rejectsOwnAddress(step.message ?? '', memberNamed(step.pod), driver)
      ? { ...step, outcome: 'not-tried' as const, message: `clients have another address: ${step.message}` }
      : step,
  );
  return { ...triage, steps };
}

/** A client may only want to read, so its read-only session blocks only while the server keeps refusing writes. */
export function readOnlyFinding(triage: Triage, world: World): Finding | undefined {
  const step = triage.steps.find(({ readOnly }) => readOnly !== undefined);
  if (step === undefined) return undefined;
  const isRefusing = matching(driverOf(triage)?.refusesWrite, triage, world).some(({ isAlarming }) => isAlarming);
  const says = reason(
    'SessionReadOnly',
    { target: world.quoteInline(step.target), error: world.quoteInline(step.readOnly ?? ''), isRefusing },
    (p) =>
      `clients cannot write through ${p.target}: ${p.error}${p.isRefusing ? '' : '. That is fine if they only read'}`,
  );
  return {
    cause: 'probe-fails',
    severity: isRefusing ? 'blocks' : 'risk',
    subject: { kind: 'StatefulSet', namespace: triage.namespace, name: triage.set },
    reason: says.reason,
    params: says.params,
    says: says.message,
    ways: [
      fix(
        "compare the Service's endpoints with the leader, and check the account's settings",
        kubectl(triage.namespace, 'get', 'pods,endpointslices', '-o', 'wide'),
      ),
    ],
    because: [],
  };
}
