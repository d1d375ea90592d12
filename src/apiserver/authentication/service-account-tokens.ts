import { createHash, type KeyObject } from 'node:crypto';
import type { Clock } from '../../base/clock.ts';
import type { UserInfo } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Store } from '../../store/store.ts';

/** Keys and names for service-account tokens. */
export interface TokenIssuer {
  /** `iss` of the tokens, and their default audience. */
  readonly issuer: string;
  /** ES256 or RS256 private key. */
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
  readonly algorithm: 'ES256' | 'RS256';
}

export interface BoundObject {
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
}

interface TokenClaims {
  readonly namespace: string;
  readonly account: { readonly name: string; readonly uid: string };
  readonly bound: BoundObject | null;
  /** If the token is bound to a pod, the node that the pod is assigned to. */
  readonly node: { readonly name: string; readonly uid: string } | null;
  readonly audiences: readonly string[];
  /** Seconds since the epoch. */
  readonly issuedAt: number;
  readonly expiresAt: number;
  readonly warnAfter?: number;
  readonly id: string;
}

/** How long a token stays valid after the deletionTimestamp of its bound object. */
const LEEWAY_MS = 60_000;

/** The issuer of legacy tokens stored in Secrets. They never expire, and their only audience is the API server. */
const SECRET_ISSUER = 'kubernetes/serviceaccount';
const SECRET_CLAIM = 'kubernetes.io/serviceaccount/';

interface Verified {
  readonly claim: KubernetesClaim;
  readonly jti: string;
  /** Seconds since the epoch. */
  readonly exp: number;
  readonly audiences: readonly string[];
}

interface KubernetesClaim {
  readonly namespace: string;
  readonly serviceaccount: { readonly name: string; readonly uid: string };
  readonly pod?: { readonly name: string; readonly uid: string };
  readonly node?: { readonly name: string; readonly uid: string };
  readonly secret?: { readonly name: string; readonly uid: string };
  /** The name of the Secret that stores this token. */
  readonly holder?: string;
}

/** The key ID of a public key, as also published at `/openid/v1/jwks`. */
export function keyId(publicKey: KeyObject): string {
  return createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64url');
}

function claimOfSecret(payload: Readonly<Record<string, unknown>>): KubernetesClaim {
  const text = (name: string): string => String(payload[SECRET_CLAIM + name] ?? '');
  return {
    namespace: text('namespace'),
    serviceaccount: { name: text('service-account.name'), uid: text('service-account.uid') },
    holder: text('secret.name'),
  };
}

/** Signs and verifies service account JWTs (pkg/serviceaccount/jwt.go). The `jose` library is loaded on first use. */
export class ServiceAccountTokens {
  readonly issuer: TokenIssuer;
  readonly #store: Store;
  readonly #clock: Clock;
  /** A cache of verified tokens, so that each signature is checked only once. */
  readonly #verified = new Map<string, Verified>();

  constructor(issuer: TokenIssuer, store: Store, clock: Clock) {
    this.issuer = issuer;
    this.#store = store;
    this.#clock = clock;
  }

  async sign(claims: TokenClaims): Promise<string> {
    const { SignJWT } = await import('jose');
    const { bound, node } = claims;
    const kubernetes = {
      namespace: claims.namespace,
      ...(node === null ? {} : { node }),
      ...(bound === null ? {} : { [bound.kind.toLowerCase()]: { name: bound.name, uid: bound.uid } }),
      serviceaccount: claims.account,
      ...(claims.warnAfter === undefined ? {} : { warnafter: claims.warnAfter }),
    };
    return new SignJWT({ 'kubernetes.io': kubernetes })
      .setProtectedHeader({ alg: this.issuer.algorithm, kid: keyId(this.issuer.publicKey) })
      .setIssuer(this.issuer.issuer)
      .setSubject(`system:serviceaccount:${claims.namespace}:${claims.account.name}`)
      .setAudience([...claims.audiences])
      .setIssuedAt(claims.issuedAt)
      .setNotBefore(claims.issuedAt)
      .setExpirationTime(claims.expiresAt)
      .setJti(claims.id)
      .sign(this.issuer.privateKey);
  }

  /** Signs the token for a Secret of type service-account-token. The token is valid as long as the Secret holds it. */
  async signForSecret({ metadata: secret }: KubeObject, { metadata: account }: KubeObject): Promise<string> {
    const { SignJWT } = await import('jose');
    const claims = {
      [`${SECRET_CLAIM}namespace`]: account.namespace,
      [`${SECRET_CLAIM}secret.name`]: secret.name,
      [`${SECRET_CLAIM}service-account.name`]: account.name,
      [`${SECRET_CLAIM}service-account.uid`]: account.uid,
    };
    return new SignJWT(claims)
      .setProtectedHeader({ alg: this.issuer.algorithm, kid: keyId(this.issuer.publicKey) })
      .setIssuer(SECRET_ISSUER)
      .setSubject(`system:serviceaccount:${account.namespace}:${account.name}`)
      .sign(this.issuer.privateKey);
  }

  /**
   * Returns the token's user, and the subset of `audiences` that the token is valid for. Returns null unless the token:
   * - was issued by this server and has not expired;
   * - is valid for at least one of `audiences`;
   * - has not outlived its ServiceAccount, or the pod or Secret that it is bound to.
   */
  async authenticate(
    token: string,
    audiences: readonly string[] = [this.issuer.issuer],
  ): Promise<{ readonly user: UserInfo; readonly audiences: readonly string[] } | null> {
    const known = this.#verified.get(token) ?? (await this.#verify(token));
    if (known === null || known.exp * 1000 < this.#clock.now()) return null;
    const matched = audiences.filter((audience) => known.audiences.includes(audience));
    if (matched.length === 0) return null;
    const { claim } = known;
    if (!this.#alive('serviceaccounts', claim.namespace, claim.serviceaccount)) return null;
    if (claim.pod !== undefined && !this.#alive('pods', claim.namespace, claim.pod)) return null;
    if (claim.secret !== undefined && !this.#alive('secrets', claim.namespace, claim.secret)) return null;
    if (claim.holder !== undefined && !this.#secretHasToken(claim.namespace, claim.holder, token)) return null;
    return { user: userOf(claim, known.jti), audiences: matched };
  }

  /**
   * Whether the Secret still holds this legacy token. Deleting the Secret or replacing the token in it makes this
   * false, which revokes the token.
   */
  #secretHasToken(namespace: string, name: string, token: string): boolean {
    const secret = this.#store.get<KubeObject>(`core/secrets/${namespace}/${name}`)?.value;
    if (secret === undefined || secret.metadata.deletionTimestamp !== undefined) return false;
    return secret.data?.token === Buffer.from(token).toString('base64');
  }

  async #verify(token: string): Promise<Verified | null> {
    if (token.split('.').length !== 3) return null;
    const { jwtVerify } = await import('jose');
    const { issuer, publicKey, algorithm } = this.issuer;
    try {
      const { payload } = await jwtVerify(token, publicKey, {
        issuer: [issuer, SECRET_ISSUER],
        algorithms: [algorithm],
        currentDate: new Date(this.#clock.now()),
      });
      const fromSecret = payload.iss === SECRET_ISSUER;
      const claim = fromSecret ? claimOfSecret(payload) : (payload['kubernetes.io'] as KubernetesClaim | undefined);
      if (claim === undefined) return null;
      const verified = {
        claim,
        jti: payload.jti ?? '',
        exp: payload.exp ?? (fromSecret ? Number.POSITIVE_INFINITY : 0),
        audiences: fromSecret ? [issuer] : [payload.aud ?? []].flat(),
      };
      if (this.#verified.size > 1000) this.#verified.clear();
      this.#verified.set(token, verified);
      return verified;
    } catch {
      return null;
    }
  }

  #alive(plural: string, namespace: string, wanted: { name: string; uid: string }): boolean {
    const object = this.#store.get<KubeObject>(`core/${plural}/${namespace}/${wanted.name}`)?.value;
    if (object === undefined || object.metadata.uid !== wanted.uid) return false;
    const ends = object.metadata.deletionTimestamp;
    return ends === undefined || Date.parse(ends) + LEEWAY_MS > this.#clock.now();
  }
}

function userOf(claim: KubernetesClaim, jti: string): UserInfo {
  const { namespace, serviceaccount, pod, node } = claim;
  const extra: Record<string, readonly string[]> = {};
  if (jti !== '') extra['authentication.kubernetes.io/credential-id'] = [`JTI=${jti}`];
  if (pod !== undefined) {
    extra['authentication.kubernetes.io/pod-name'] = [pod.name];
    extra['authentication.kubernetes.io/pod-uid'] = [pod.uid];
  }
  if (node !== undefined) {
    extra['authentication.kubernetes.io/node-name'] = [node.name];
    extra['authentication.kubernetes.io/node-uid'] = [node.uid];
  }
  return {
    name: `system:serviceaccount:${namespace}:${serviceaccount.name}`,
    uid: serviceaccount.uid,
    groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
    extra,
  };
}
