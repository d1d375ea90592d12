import { readFile } from 'node:fs/promises';
import { AwsClient } from 'aws4fetch';
import { systemClock } from '../../../base/clock.ts';
import { parseTime } from '../../../base/time.ts';
import type { AwsSettings, WebIdentity } from './aws-settings.ts';
import { textsIn } from './xml.ts';

/** Keys that end while a large object is sent are replaced so long before. */
const EARLY_MS = 5 * 60_000;

interface Signer {
  readonly client: AwsClient;
  readonly until: number;
}

/** https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRoleWithWebIdentity.html */
async function signerOf({ roleArn, tokenFile, endpoint }: WebIdentity, region: string): Promise<Signer> {
  const body = new URLSearchParams({
    ...{ Action: 'AssumeRoleWithWebIdentity', Version: '2011-06-15' },
    ...{ RoleArn: roleArn, RoleSessionName: 'perdure', WebIdentityToken: (await readFile(tokenFile, 'utf8')).trim() },
  });
  const response = await fetch(endpoint, { method: 'POST', body });
  const xml = await response.text();
  const [accessKeyId, secretAccessKey, sessionToken, expiration] = [
    ...['AccessKeyId', 'SecretAccessKey', 'SessionToken', 'Expiration'],
  ].map((name) => textsIn(xml, name)[0] ?? '') as [string, string, string, string];
  if (!response.ok || accessKeyId === '')
    throw new Error(`no keys for ${roleArn}: ${textsIn(xml, 'Message')[0] ?? `HTTP ${response.status}`}`);
  const client = new AwsClient({ accessKeyId, secretAccessKey, sessionToken, region, service: 's3' });
  return { client, until: parseTime(expiration) - EARLY_MS };
}

/** Signs requests, with keys that are good now. */
export function signing({ access, region }: AwsSettings): () => Promise<AwsClient> {
  if ('accessKeyId' in access) {
    const client = new AwsClient({ ...access, region, service: 's3' });
    return async () => client;
  }
  let signer: Signer | null = null;
  return async () => {
    if (signer === null || systemClock.now() > signer.until) signer = await signerOf(access, region);
    return signer.client;
  };
}
