import type { KubeObject } from '../../schema/object.ts';

const TOKEN_TYPE = 'kubernetes.io/service-account-token';
const ACCOUNT_NAME = 'kubernetes.io/service-account.name';
const ACCOUNT_UID = 'kubernetes.io/service-account.uid';

export interface Secret extends KubeObject {
  readonly type?: string;
  /** Values in base64. */
  readonly data?: Readonly<Record<string, string>>;
}

export type Decision =
  /** Delete the Secret, because its ServiceAccount was deleted or recreated. */
  | { readonly kind: 'remove' }
  /** Write `secret`. If `needsToken` is true, the caller must first sign a token and add it to `secret.data`. */
  | { readonly kind: 'fill'; readonly secret: Secret; readonly needsToken: boolean };

/** Key (`NAMESPACE/NAME`) of the token's ServiceAccount, or null for other Secrets. */
export function accountOf({ type, metadata }: Secret): string | null {
  const name = metadata.annotations?.[ACCOUNT_NAME] ?? '';
  return type !== TOKEN_TYPE || name === '' ? null : `${metadata.namespace}/${name}`;
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/**
 * Decides the action for a Secret of type service-account-token (upstream: tokens_controller.go). The Secret is filled
 * with a token, the cluster CA and the namespace, or deleted if its ServiceAccount is gone. Returns null if no change
 * is needed.
 */
export function decideTokenSecret(secret: Secret, account: KubeObject | undefined, rootCa: string): Decision | null {
  const { annotations = {} } = secret.metadata;
  const uid = annotations[ACCOUNT_UID] ?? '';
  if (account === undefined || (uid !== '' && uid !== account.metadata.uid)) return { kind: 'remove' };
  const data = { ...secret.data };
  const needsToken = (data.token ?? '') === '';
  const known = data['ca.crt'] === base64(rootCa) && (data.namespace ?? '') !== '';
  if (!needsToken && known) return null;
  data['ca.crt'] = base64(rootCa);
  data.namespace ||= base64(secret.metadata.namespace ?? '');
  const metadata = { ...secret.metadata, annotations: { ...annotations, [ACCOUNT_UID]: account.metadata.uid ?? '' } };
  return { kind: 'fill', secret: { ...secret, metadata, data }, needsToken };
}
