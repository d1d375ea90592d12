import { parseTime } from '../../base/time.ts';
import { EVENTS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import { unlessForbidden } from '../base/reads.ts';

interface Wanted {
  readonly namespace: string;
  readonly kind: string;
  readonly name: string;
  readonly reason: string;
  /** Earlier events are ignored. It must be a time of the cluster's clock. */
  readonly since?: string | undefined;
}

const timeOf = ({ lastTimestamp, eventTime }: KubeObject): number => parseTime(String(lastTimestamp ?? eventTime));

/** The message of an object's latest event with this reason. Undefined if there is none, or events may not be listed. */
export async function latestEvent(
  { client }: Context,
  { namespace, kind, name, reason, since }: Wanted,
): Promise<string | undefined> {
  const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${name},reason=${reason}`;
  const list = await client.list<KubeObject>({ ...EVENTS, namespace }, { fieldSelector }).catch(unlessForbidden);
  const [latest] = (list?.items ?? [])
    .filter((event) => since === undefined || timeOf(event) >= parseTime(since))
    .sort((a, b) => timeOf(b) - timeOf(a));
  return latest && String(latest.message);
}
