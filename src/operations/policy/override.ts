// An override answers the situation in which it was given. One that is not used soon expires.

import { parseTime, rfc3339 } from '../../base/time.ts';
import type { Client } from '../../client/client.ts';
import {
  DATA_POLICIES,
  type DataPolicy,
  OVERRIDE_ANNOTATION,
  OVERRIDE_EXPIRY_ANNOTATION,
} from '../base/data-policy.ts';

const LIFETIME_MS = 15 * 60_000;

export const NO_OVERRIDE = { [OVERRIDE_ANNOTATION]: null, [OVERRIDE_EXPIRY_ANNOTATION]: null };

/** When the policy's override expires. Undefined if it has none, or the controller has not seen it yet. */
export function expiryOf({ metadata: { annotations = {} } }: DataPolicy): number | undefined {
  const [subject, time] = annotations[OVERRIDE_EXPIRY_ANNOTATION]?.split(/ (?=\S+$)/) ?? [];
  return subject === annotations[OVERRIDE_ANNOTATION] && time !== undefined ? parseTime(time) : undefined;
}

/** The override that is in force. */
export function overrideIn(policy: DataPolicy, now: number): string | undefined {
  const expiry = expiryOf(policy);
  return expiry === undefined || now < expiry ? policy.metadata.annotations?.[OVERRIDE_ANNOTATION] : undefined;
}

function annotationsDue(policy: DataPolicy, now: number): Readonly<Record<string, string | null>> | undefined {
  const { annotations = {} } = policy.metadata;
  const subject = overrideIn(policy, now);
  if (subject === undefined) return OVERRIDE_EXPIRY_ANNOTATION in annotations ? NO_OVERRIDE : undefined;
  if (expiryOf(policy) !== undefined) return undefined;
  return { [OVERRIDE_EXPIRY_ANNOTATION]: `${subject} ${rfc3339(now + LIFETIME_MS)}` };
}

/** Gives a new override its expiry, or removes one that has expired. Returns the policy as it is then. */
export async function ageOverride(client: Client, policy: DataPolicy, now: number): Promise<DataPolicy> {
  const { namespace = '', name = '', resourceVersion } = policy.metadata;
  const annotations = annotationsDue(policy, now);
  if (annotations === undefined) return policy;
  return client.patch<DataPolicy>({ ...DATA_POLICIES, namespace }, name, 'merge', {
    metadata: { resourceVersion, annotations },
  });
}
