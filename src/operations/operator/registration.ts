import { randomBytes } from 'node:crypto';
import { deepEqual } from '../../base/json.ts';
import { Informer } from '../../client/informer.ts';
import { SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { TOKEN_LIFETIME_MS, withCallerToken } from './caller-token.ts';
import {
  MUTATING,
  ONLY_OURS,
  readMutating,
  readValidating,
  VALIDATING,
  type Webhook,
  webhooksOf,
  writeWebhooks,
} from './configuration.ts';
import { decoded, type KeysOptions, SECRET, sharedKeys } from './keys.ts';
import { resync } from './resync.ts';

interface RegistrationOptions extends KeysOptions {
  readonly useKeys: (serving: { readonly certificate: string; readonly key: string }) => void;
  /** Receives the ValidatingWebhookConfiguration each time `keepRegistered` has reconciled it. */
  readonly useConfiguration: (configuration: KubeObject) => void;
}

const hostOf = ({ clientConfig: { url, service } }: Webhook): string =>
  url === undefined ? `${service?.name}.${service?.namespace}.svc` : new URL(url).hostname.replace(/^\[|\]$/g, '');

/**
 * Sets each webhook's `caBundle` to our CA. A bundle that already contains our CA is left unchanged, because any other
 * CAs in it indicate a CA rotation in progress.
 */
const withBundle = (webhooks: readonly Webhook[], caBundle = ''): readonly Webhook[] =>
  webhooks.map((webhook) =>
    decoded(webhook.clientConfig.caBundle).includes(decoded(caBundle).trim())
      ? webhook
      : { ...webhook, clientConfig: { ...webhook.clientConfig, caBundle } },
  );

async function register(options: RegistrationOptions): Promise<void> {
  const { client, clock, useKeys, useConfiguration } = options;
  const [validating, mutating] = await Promise.all([readValidating(client), readMutating(client)]);
  const keys = await sharedKeys(options, [...new Set([validating, mutating].flatMap(webhooksOf).map(hostOf))]);
  useKeys({ certificate: decoded(keys['tls.crt']), key: decoded(keys['tls.key']) });
  const trusted = (configuration: KubeObject) => withBundle(webhooksOf(configuration), keys['ca.crt']);
  const webhooks = withCallerToken(trusted(validating), clock.now(), randomBytes(16).toString('hex'));
  const isCurrent = deepEqual(webhooks, webhooksOf(validating));
  useConfiguration(isCurrent ? validating : await writeWebhooks(client, VALIDATING, validating, webhooks));
  if (mutating !== null && !deepEqual(trusted(mutating), webhooksOf(mutating)))
    await writeWebhooks(client, MUTATING, mutating, trusted(mutating));
}

/**
 * Keeps the webhook usable: renews its certificate, and updates the `caBundle` and caller token in the webhook
 * configurations. Resolves after the first pass, with a function that stops the updates.
 */
export async function keepRegistered(options: RegistrationOptions): Promise<() => void> {
  const { client, clock, namespace, log } = options;
  const pass = (): Promise<void> =>
    // Start over after a Conflict, which means that another operator replica wrote first.
    register(options).catch((error: unknown) => (isStatus(error, 'Conflict') ? pass() : Promise.reject(error)));
  await pass();
  const informers = [
    new Informer(client, clock, VALIDATING, ONLY_OURS),
    new Informer(client, clock, MUTATING, ONLY_OURS),
    new Informer(client, clock, { ...SECRETS, namespace }, { fieldSelector: `metadata.name=${SECRET}` }),
  ];
  for (const informer of informers) void informer.start();
  const onError = ({ message }: Error): void => log(`webhook: ${message}`);
  const stop = resync({ clock, informers, everyMs: TOKEN_LIFETIME_MS / 10, pass, onError });
  return () => {
    stop();
    for (const informer of informers) informer.stop();
  };
}
