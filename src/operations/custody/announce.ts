import { rfc3339 } from '../../base/time.ts';
import { EVENTS } from '../../client/resources.ts';
import type { Context } from '../base/context.ts';
import { shortened } from '../base/text.ts';
import type { WorkloadKind } from '../workload/workload.ts';
import { resourceOf } from '../workload/workload.ts';
import type { Place } from './ledger.ts';

interface Announcement {
  readonly reason: string;
  readonly message: string;
  readonly isWarning: boolean;
}

/** Records an event about a workload, for `kubectl describe` and the timeline of `perdure ui`. It never fails. */
export async function announceOn(
  { client, clock }: Context,
  { namespace, name, kind = 'StatefulSet' }: Place & { readonly kind?: WorkloadKind | undefined },
  { reason, message, isWarning }: Announcement,
): Promise<void> {
  const workload = await client.get({ ...resourceOf({ kind }), namespace }, name).catch(() => null);
  const time = rfc3339(clock.now());
  const event = {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { generateName: `${name}-` },
    source: { component: 'perdure' },
    involvedObject: { apiVersion: 'apps/v1', kind, namespace, name, uid: workload?.metadata.uid },
    type: isWarning ? 'Warning' : 'Normal',
    reason,
    message: shortened(message, 1000),
    firstTimestamp: time,
    lastTimestamp: time,
    count: 1,
  };
  // No operation needs the permission to create events.
  await client.create({ ...EVENTS, namespace }, event).catch(() => {});
}
