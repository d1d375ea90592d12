import type { UserInfo } from '../../schema/kind.ts';
import type { ServiceAccountTokens } from './service-account-tokens.ts';

export const ANONYMOUS: UserInfo = { name: 'system:anonymous', groups: ['system:unauthenticated'] };
const AUTHENTICATED = 'system:authenticated';

/** Adds the `system:authenticated` group. */
export function authenticated(user: UserInfo): UserInfo {
  return user.groups.includes(AUTHENTICATED) ? user : { ...user, groups: [...user.groups, AUTHENTICATED] };
}

/** Authenticates requests by client certificate, static token or service account token. */
export class Authentication {
  readonly #tokens: ReadonlyMap<string, UserInfo>;
  readonly #accounts: ServiceAccountTokens | null;

  constructor(tokens: Readonly<Record<string, UserInfo>>, accounts: ServiceAccountTokens | null) {
    this.#tokens = new Map(Object.entries(tokens).map(([token, user]) => [token, authenticated(user)]));
    this.#accounts = accounts;
  }

  get issuer(): string {
    return this.#accounts?.issuer.issuer ?? '';
  }

  get accounts(): ServiceAccountTokens | null {
    return this.#accounts;
  }

  /** Returns the user of a static token, or null. It is the synchronous fast path of the `token()` method. */
  known(token: string): UserInfo | null {
    return this.#tokens.get(token) ?? null;
  }

  /** Authenticates any bearer token; returns null if it is invalid. */
  async token(token: string): Promise<UserInfo | null> {
    return this.known(token) ?? (await this.#accounts?.authenticate(token))?.user ?? null;
  }

  /**
   * Authenticates a token for the audiences in `requested`, or for the API server if that list is empty. Returns the
   * user and the audiences for which the token is valid, or null if it is valid for none of them.
   */
  async review(
    token: string,
    requested: readonly string[],
  ): Promise<{ readonly user: UserInfo; readonly audiences: readonly string[] } | null> {
    const audiences = requested.length === 0 ? [this.issuer] : requested;
    const user = this.known(token);
    if (user === null) return (await this.#accounts?.authenticate(token, audiences)) ?? null;
    const own = audiences.filter((audience) => audience === this.issuer);
    return own.length === 0 ? null : { user, audiences: own };
  }
}

interface CertificateSubject {
  readonly CN?: string | readonly string[];
  readonly O?: string | readonly string[];
}

const one = (value: string | readonly string[] | undefined): string =>
  typeof value === 'string' ? value : (value?.[0] ?? '');
const many = (value: string | readonly string[] | undefined): readonly string[] =>
  value === undefined ? [] : typeof value === 'string' ? [value] : value;

/** The user of a verified client certificate: CN is the name and each O is a group. Null without a CN. */
export function certificateUser(subject: CertificateSubject | undefined): UserInfo | null {
  const name = one(subject?.CN);
  return name === '' ? null : authenticated({ name, groups: many(subject?.O) });
}
