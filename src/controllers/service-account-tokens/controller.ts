import { keyOf, splitKey } from '../../client/meta.ts';
import { SECRETS, SERVICE_ACCOUNTS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, Reconciler } from '../framework/controller.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { accountOf, decideTokenSecret, type Secret } from './decide.ts';

const BY_ACCOUNT = 'service-account';
const WORKERS = 5;

/** Signs the non-expiring service account token that is stored in a Secret. */
export type SecretTokenSigner = (secret: KubeObject, account: KubeObject) => Promise<string>;

interface ServiceAccountTokensOptions extends ControllerOptions {
  /** PEM of the CA that signed the API server's certificate. */
  readonly rootCa: string;
  readonly signToken: SecretTokenSigner;
}

/** Populates Secrets of type service-account-token, and deletes them when their ServiceAccount is deleted. */
export function createServiceAccountTokens(options: ServiceAccountTokensOptions): Controller {
  const { client, informers, clock, rootCa, signToken, hooks } = options;
  const secrets = informers.informer<Secret>(SECRETS);
  const accounts = informers.informer(SERVICE_ACCOUNTS);
  secrets.addIndex(BY_ACCOUNT, (secret) => [accountOf(secret) ?? []].flat());

  /**
   * Finds a ServiceAccount. After a cache miss, asks the API server, because an account that was created together with
   * the Secret might not be cached yet.
   */
  const findAccount = async (key: string): Promise<KubeObject | undefined> => {
    const known = accounts.byKey(key);
    if (known !== undefined) return known;
    const { namespace, name } = splitKey(key);
    return client.get({ ...SERVICE_ACCOUNTS, namespace }, name).catch((error: unknown) => {
      if (isStatus(error, 'NotFound')) return undefined;
      throw error;
    });
  };

  async function reconcile(key: string): Promise<undefined> {
    const secret = secrets.byKey(key);
    const accountKey = secret === undefined ? null : accountOf(secret);
    if (secret === undefined || accountKey === null || secret.metadata.deletionTimestamp !== undefined)
      return undefined;
    const account = await findAccount(accountKey);
    const decision = decideTokenSecret(secret, account, rootCa);
    const { namespace, name } = splitKey(key);
    const target = { ...SECRETS, namespace };
    if (decision?.kind === 'remove') {
      const { uid } = secret.metadata;
      await client.delete(target, name, { preconditions: uid === undefined ? {} : { uid } });
    } else if (decision?.kind === 'fill') {
      const { data } = decision.secret;
      const token = decision.needsToken
        ? { token: Buffer.from(await signToken(secret, account!)).toString('base64') }
        : {};
      await client.update(target, { ...decision.secret, data: { ...data, ...token } });
    }
    return undefined;
  }

  const reconciler = new Reconciler({
    name: 'service-account-tokens',
    clock,
    workers: WORKERS,
    informers: [secrets, accounts],
    reconcile,
    hooks,
  });
  const enqueue = (secret: Secret): void => {
    if (accountOf(secret) !== null) reconciler.queue.add(keyOf(secret));
  };
  secrets.on({ add: enqueue, update: enqueue });
  accounts.on({ delete: (account) => secrets.byIndex(BY_ACCOUNT, keyOf(account)).forEach(enqueue) });
  return reconciler;
}
