import { validateAccessReview } from '../../api/authorization/access-review.ts';
import { rfc3339 } from '../../base/time.ts';
import type { UserInfo } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { badRequest } from '../../schema/status.ts';
import type { Authentication } from '../authentication/authentication.ts';
import type { AccessRequest } from '../authorization/attributes.ts';
import type { Rbac } from '../authorization/rbac.ts';
import type { Answer, Body, Call } from '../call.ts';
import type { Core } from '../core.ts';
import { decodeBody } from './decoding.ts';
import { finished } from './encode.ts';
import { bookUpdate } from './managers.ts';
import { dedupeOwners, settleNamespace, wipeServerFields } from './metadata.ts';
import { issueToken } from './token-request.ts';
import { validated } from './validate.ts';

interface ResourceAttributes {
  readonly namespace?: string;
  readonly verb?: string;
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  readonly name?: string;
}

interface AccessSpec {
  readonly resourceAttributes?: ResourceAttributes;
  readonly nonResourceAttributes?: { readonly path?: string; readonly verb?: string };
  readonly user?: string;
  readonly groups?: readonly string[];
  readonly uid?: string;
}

/** Handles the review kinds, such as TokenReview. The result is returned in `status`, and nothing is stored. */
export class Reviews {
  readonly #rbac: Rbac;
  readonly #authentication: Authentication;

  constructor(rbac: Rbac, authentication: Authentication) {
    this.#rbac = rbac;
    this.#authentication = authentication;
  }

  async review(core: Core, call: Call, body: Body): Promise<Answer> {
    const draft = decodeBody(body, call.kind.body, call, core.kinds);
    settleNamespace(call, draft);
    wipeServerFields(draft);
    dedupeOwners(draft, call.warn);
    bookUpdate(core, call, draft, null);
    draft.status = await this.#statusOf(call, draft as unknown as KubeObject);
    const { kind } = call.kind.definition;
    if (kind === 'SelfSubjectReview') draft.metadata = { creationTimestamp: rfc3339(core.clock.now()) };
    if (kind === 'SelfSubjectRulesReview') Object.assign(draft, { metadata: {}, spec: {} });
    return { code: 201, object: finished(call.kind, draft, ''), bytes: null };
  }

  /** Handles a POST to serviceaccounts/token. */
  token(core: Core, call: Call, body: Body): Promise<Answer> {
    return issueToken(core, this.#authentication, call, body);
  }

  async #statusOf(call: Call, object: KubeObject): Promise<unknown> {
    switch (call.kind.definition.kind) {
      case 'SelfSubjectReview':
        return { userInfo: userInfo(call.user) };
      case 'SelfSubjectRulesReview':
        return this.#rules(call, object);
      case 'TokenReview':
        return this.#token(object);
      default:
        return this.#access(call, object);
    }
  }

  #access(call: Call, object: KubeObject): unknown {
    const spec = (object.spec ?? {}) as AccessSpec;
    const self = call.kind.definition.kind === 'SelfSubjectAccessReview';
    validated(call.kind, '', (errors) => validateAccessReview(object, errors), {
      group: call.kind.definition.group,
      kind: '',
    });
    const user: UserInfo = self ? call.user : { name: spec.user ?? '', groups: spec.groups ?? [] };
    const verdict = this.#rbac.authorize(accessRequest(user, spec));
    return { allowed: verdict.allowed, ...(verdict.reason === '' ? {} : { reason: verdict.reason }) };
  }

  #rules(call: Call, object: KubeObject): unknown {
    const namespace: string = object.spec?.namespace ?? '';
    if (namespace === '') throw badRequest('no namespace on request');
    const rules = this.#rbac.rulesOf(call.user, namespace);
    return {
      resourceRules: rules
        .filter((rule) => (rule.resources ?? []).length > 0)
        .map(({ verbs, apiGroups, resources, resourceNames }) => ({ verbs, apiGroups, resources, resourceNames })),
      nonResourceRules: rules
        .filter((rule) => (rule.nonResourceURLs ?? []).length > 0)
        .map(({ verbs, nonResourceURLs }) => ({ verbs, nonResourceURLs })),
      incomplete: false,
    };
  }

  async #token(object: KubeObject): Promise<unknown> {
    const token: string = object.spec?.token ?? '';
    if (token === '') throw badRequest('token is required for TokenReview in authentication');
    const found = await this.#authentication.review(token, object.spec?.audiences ?? []);
    if (found === null) return { user: {}, error: 'invalid bearer token' };
    return { authenticated: true, user: userInfo(found.user), audiences: found.audiences };
  }
}

function userInfo(user: UserInfo): unknown {
  return {
    username: user.name,
    ...(user.uid === undefined ? {} : { uid: user.uid }),
    ...(user.groups.length === 0 ? {} : { groups: user.groups }),
    ...(user.extra === undefined ? {} : { extra: user.extra }),
  };
}

function accessRequest(user: UserInfo, spec: AccessSpec): AccessRequest {
  const resource = spec.resourceAttributes;
  return {
    user,
    verb: resource?.verb ?? spec.nonResourceAttributes?.verb ?? '',
    resourceRequest: resource !== undefined,
    group: resource?.group ?? '',
    resource: resource?.resource ?? '',
    subresource: resource?.subresource ?? '',
    namespace: resource?.namespace ?? '',
    name: resource?.name ?? '',
    path: spec.nonResourceAttributes?.path ?? '',
  };
}
