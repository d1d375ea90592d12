import type { Clock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import { explainWithChecks } from '../operations/check/findings.ts';
import { type Chain, inspect, parseSubject } from '../operations/why/index.ts';

/**
 * Looks at the cluster as it is now and says why `KIND/NAME` is as it is.
 * @throws RangeError for what is no subject or does not exist
 */
export async function explainSubject(client: Client, clock: Clock, text: string, namespace: string): Promise<Chain> {
  const subject = parseSubject(text, namespace);
  return explainWithChecks(subject, await inspect(client, subject, clock), clock.now());
}
