import { randomBytes, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { Clock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import { Informer } from '../client/informer.ts';
import { SECRETS } from '../client/resources.ts';
import { WorkQueue } from '../client/work-queue.ts';
import { issue, type KeyPair } from '../cluster/pki/certificate.ts';
import type { KubeObject, ResourceId } from '../schema/object.ts';
import { isStatus } from '../schema/status.ts';
import { UserError } from './output.ts';

/** Of the ValidatingWebhookConfiguration in examples/operator/operator.yaml. */
export const WEBHOOK = 'perdure-operator';
export const CONFIGURATIONS: ResourceId = {
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  resource: 'validatingwebhookconfigurations',
};
const SECRET = 'perdure-operator-webhook';
const AUTHORITY = 'perdure-operator-ca';
const DAYS = 365;
const RENEW_BEFORE_MS = 30 * 86_400_000;
const LOOK_MS = 3_600_000;
const LONGEST_RETRY_MS = 30_000;

interface Webhook {
  readonly clientConfig: {
    readonly url?: string;
    readonly service?: { readonly name: string; readonly namespace: string };
    readonly caBundle?: string;
  };
}

/** PEM in base64, as the Secret has it. All operators of a cluster share the keys, since a Service leads to any. */
type Keys = Readonly<Partial<Record<'ca.crt' | 'ca.key' | 'tls.crt' | 'tls.key', string>>>;

export interface KeysOptions {
  readonly client: Client;
  readonly clock: Clock;
  /** Where the Secret with the keys is. */
  readonly namespace: string;
  readonly tell: (text: string) => void;
}

const hostOf = ({ clientConfig: { url, service } }: Webhook): string =>
  url === undefined ? `${service?.name}.${service?.namespace}.svc` : new URL(url).hostname.replace(/^\[|\]$/g, '');

const decoded = (text = ''): string => Buffer.from(text, 'base64').toString();
const encoded = (text: string): string => Buffer.from(text).toString('base64');

function certificateOf(keys: Keys): X509Certificate | null {
  try {
    return keys['tls.crt'] ? new X509Certificate(decoded(keys['tls.crt'])) : null;
  } catch {
    throw new UserError(`tls.crt in the Secret ${SECRET} is no certificate: replace it, or delete the Secret`);
  }
}

const serves = (certificate: X509Certificate, hosts: readonly string[], untilMs: number): boolean =>
  Date.parse(certificate.validTo) > untilMs &&
  hosts.every((host) => (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined);

/** The authority keeps its key, so an API server takes the old certificate and the new, whichever bundle it has heard of. */
function renewed(old: Keys, hosts: readonly string[], nowMs: number): Keys {
  const around = () => ({ nowMs, serial: randomBytes(16) });
  const kept = decoded(old['ca.key']) || undefined;
  const authority = issue({ commonName: AUTHORITY, use: 'authority', days: DAYS }, null, around(), kept);
  const serving = issue({ commonName: WEBHOOK, names: hosts, use: 'server', days: DAYS }, authority, around());
  return {
    'ca.crt': encoded(authority.certificate),
    'ca.key': encoded(authority.key),
    'tls.crt': encoded(serving.certificate),
    'tls.key': encoded(serving.key),
  };
}

/** Those of the Secret, made or renewed if need be; of several operators that do so at once one is heard. */
async function sharedKeys({ client, clock, namespace, tell }: KeysOptions, hosts: readonly string[]): Promise<Keys> {
  const target = { ...SECRETS, namespace };
  for (;;) {
    const secret = await client.get<KubeObject>(target, SECRET).catch((error: unknown) => {
      if (isStatus(error, 'NotFound')) return null;
      throw error;
    });
    const found: Keys = secret?.data ?? {};
    const certificate = certificateOf(found);
    // Another's is renewed by whoever made it.
    if (certificate !== null && certificate.issuer !== `CN=${AUTHORITY}`) {
      if (serves(certificate, hosts, clock.now())) return found;
      throw new UserError(
        `the certificate in the Secret ${SECRET} has expired or is not for ${hosts.join(', ')}: replace it, or delete the Secret`,
      );
    }
    if (certificate !== null && serves(certificate, hosts, clock.now() + RENEW_BEFORE_MS)) return found;
    const data = renewed(found, hosts, clock.now());
    try {
      if (secret === null) {
        const fresh = { apiVersion: 'v1', kind: 'Secret', metadata: { name: SECRET }, type: 'kubernetes.io/tls', data };
        await client.create(target, fresh);
      } else await client.update(target, { ...secret, data });
      tell(`made a certificate for ${hosts.join(', ')}`);
      return data;
    } catch (error) {
      if (!isStatus(error, 'Conflict') && !isStatus(error, 'AlreadyExists')) throw error;
    }
  }
}

async function align(options: KeysOptions, use: (serving: KeyPair) => void): Promise<void> {
  const { client } = options;
  const configuration = await client.get<KubeObject>(CONFIGURATIONS, WEBHOOK).catch((error: unknown) => {
    throw isStatus(error, 'NotFound')
      ? new UserError(
          `there is no ValidatingWebhookConfiguration ${WEBHOOK}: apply examples/operator/operator.yaml first`,
        )
      : error;
  });
  const webhooks = (configuration.webhooks ?? []) as readonly Webhook[];
  const keys = await sharedKeys(options, [...new Set(webhooks.map(hostOf))]);
  use({ certificate: decoded(keys['tls.crt']), key: decoded(keys['tls.key']) });
  // A bundle with further authorities is somebody's who changes from one to another.
  const changes = webhooks.flatMap(({ clientConfig }, i) =>
    decoded(clientConfig.caBundle).includes(decoded(keys['ca.crt']).trim())
      ? []
      : [{ op: 'add', path: `/webhooks/${i}/clientConfig/caBundle`, value: keys['ca.crt'] }],
  );
  if (changes.length > 0) await client.patch(CONFIGURATIONS, WEBHOOK, 'json', changes);
}

/**
 * Keeps the Secret, the webhook's `caBundle` and what is served in step, and the certificate valid. Resolves once they are, with
 * what ends it.
 */
export async function keepKeys(options: KeysOptions, use: (serving: KeyPair) => void): Promise<() => void> {
  const { client, clock, namespace, tell } = options;
  await align(options, use);
  const queue: WorkQueue = new WorkQueue({
    ...{ clock, workers: 1, maxDelayMs: LONGEST_RETRY_MS },
    async handle(key) {
      try {
        await align(options, use);
        queue.forget(key);
        queue.addAfter(key, LOOK_MS);
      } catch (error) {
        tell(`webhook: ${(error as Error).message}`);
        queue.addRateLimited(key);
      }
    },
  });
  const look = (): void => queue.add(WEBHOOK);
  const informers = [
    new Informer(client, clock, CONFIGURATIONS, { fieldSelector: `metadata.name=${WEBHOOK}` }),
    new Informer(client, clock, { ...SECRETS, namespace }, { fieldSelector: `metadata.name=${SECRET}` }),
  ];
  for (const informer of informers) {
    informer.on({ add: look, update: look, delete: look });
    void informer.start();
  }
  queue.addAfter(WEBHOOK, LOOK_MS);
  queue.start();
  return () => {
    for (const part of [queue, ...informers]) part.stop();
  };
}
