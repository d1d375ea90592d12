import { bytesText } from '../../../base/bytes.ts';
import { cause, type Found } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { usersOf } from '../../base/facts/claim-gates.ts';
import { reportOf, reportsWith } from '../../base/facts/reports.ts';
import { shortageOf } from '../../base/facts/volume-usage.ts';
import { type Fix, fix, losesData } from '../../base/finding.ts';
import type { Pod } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import type { World } from '../../base/world.ts';
import { managedBy } from '../../databases/day-two.ts';
import type { Slots } from '../../databases/diagnosis.ts';
import { containerFor } from '../../members/select.ts';
import { asSet } from '../losses.ts';

/** A replication slot is blamed only if the WAL that it retains takes up at least this share of the volume. */
const MIN_SHARE = 0.1;

function fixesOf(slots: Slots, slot: string, active: boolean, pod: Pod, world: World): readonly Fix[] {
  const container = containerFor(asSet(pod, world), undefined);
  const exec = (command: readonly string[]): string =>
    kubectl(pod.metadata.namespace, 'exec', pod.metadata.name ?? '', '-c', container?.name ?? '', '--', ...command);
  const look = fix('find the consumer of the slot, and let it catch up', exec(slots.list(container)));
  const drop = slots.drop(container, slot);
  if (active || drop === undefined) return [look];
  return [
    look,
    fix(
      'if its consumer is gone for good, drop the slot; the next checkpoint frees the space',
      exec(drop),
      losesData(`slot ${slot}: its standby, subscriber or backup cannot continue, and must start from a new copy`),
    ),
  ];
}

/** A volume fills because a replication slot keeps the database from removing its log. */
export const logRetained = cause({
  id: 'log-retained',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const shortage = shortageOf(claim, world);
    if (shortage === null || shortage.kind === 'logged' || shortage.resource !== 'bytes') return null;
    return usersOf(claim, world).flatMap((pod) => {
      const slots = managedBy(reportsWith(pod, world)?.profile)?.diagnosis?.slots;
      if (slots === undefined) return [];
      return (reportOf(pod, world)?.retained ?? [])
        .filter(({ bytes }) => bytes >= shortage.usage.capacityBytes * MIN_SHARE)
        .map(
          ({ name, bytes, active }): Found => ({
            severity: shortage.kind === 'full' ? 'blocks' : 'warning',
            says: reason(
              'SlotRetainsLog',
              { pod: pod.metadata.name, slot: world.quoteInline(name), bytes, active },
              (p) =>
                `${p.active ? 'lagging' : 'inactive'} replication slot ${p.slot} of ${p.pod} holds ${bytesText(p.bytes)} of WAL, so a larger volume would fill up too`,
            ),
            rule: slots.rule,
            ways: fixesOf(slots, name, active, pod, world),
          }),
        );
    });
  },
});
