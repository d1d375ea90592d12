import type { CelType } from '../types.ts';
import type { Value } from '../values.ts';
import { declareGlobals, declareMembers, type Functions, typeNamed } from './declare.ts';

/** The attributes of an authorization check made by an expression. */
export interface Question {
  readonly path?: string;
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
  /** The namespace and name of a service account to check instead of the requesting user. */
  readonly account?: readonly [namespace: string, name: string];
}

export interface Decision {
  readonly allowed: boolean;
  readonly reason: string;
}

type Authorize = (verb: string, question: Question) => Decision;

/** The CEL authorizer, or a partially built authorization check. */
export class Check implements Value {
  readonly celType: CelType;
  readonly question: Question;
  readonly ask: Authorize;
  constructor(kind: 'authorizer' | 'path' | 'group' | 'resource', ask: Authorize, question: Question) {
    this.celType = typeNamed(kind);
    this.ask = ask;
    this.question = question;
  }
  equals(other: unknown): boolean {
    return other === this;
  }
}

class Decided implements Value {
  readonly celType = typeNamed('decision');
  readonly decision: Decision;
  constructor(decision: Decision) {
    this.decision = decision;
  }
  equals(other: unknown): boolean {
    return other === this;
  }
}

const next =
  (kind: 'authorizer' | 'path' | 'group' | 'resource', field: keyof Question) =>
  ({ ask, question }: Check, value: string): Check =>
    new Check(kind, ask, { ...question, [field]: value });

const check = ({ ask, question }: Check, verb: string): Decided => new Decided(ask(verb, question));
/**
 * Returns the check unchanged. Field and label selectors on an authorization check have no effect, because RBAC does
 * not evaluate them.
 */
const same = (one: Check): Check => one;

/** Declares the CEL authorizer library (KEP-3488). */
export function declareAuthorizer(into: Functions): void {
  declareMembers(into, {
    'authorizer.path(string) path': next('path', 'path'),
    'authorizer.group(string) group': next('group', 'group'),
    'authorizer.serviceAccount(string, string) authorizer': (
      { ask, question }: Check,
      namespace: string,
      name: string,
    ) => new Check('authorizer', ask, { ...question, account: [namespace, name] }),
    'group.resource(string) resource': next('resource', 'resource'),
    'resource.subresource(string) resource': next('resource', 'subresource'),
    'resource.namespace(string) resource': next('resource', 'namespace'),
    'resource.name(string) resource': next('resource', 'name'),
    'resource.fieldSelector(string) resource': same,
    'resource.labelSelector(string) resource': same,
    'path.check(string) decision': check,
    'resource.check(string) decision': check,
    'decision.allowed() bool': ({ decision }: Decided) => decision.allowed,
    'decision.reason() string': ({ decision }: Decided) => decision.reason,
    'decision.errored() bool': () => false,
    'decision.error() string': () => '',
  });
  declareGlobals(into, {
    'jsonpatch.escapeKey(string) string': (key: string) => key.replaceAll('~', '~0').replaceAll('/', '~1'),
  });
}
