// Limits a client to what the operator's manifests allow in a namespace that it serves.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { Client, Target } from '../../../src/client/client.ts';
import { forbidden } from '../../../src/schema/status.ts';
import { root } from '../paths.ts';

interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

const ROLES = ['perdure-operator', 'perdure-ask-members', 'perdure-rebind-volumes'];
const RULES: readonly Rule[] = parseAllDocuments(readFileSync(join(root, 'examples/operator/operator.yaml'), 'utf8'))
  .map((document) => document.toJS())
  .filter(({ kind, metadata }) => kind === 'ClusterRole' && ROLES.includes(metadata.name))
  .flatMap(({ rules }) => rules)
  .filter(({ resourceNames }: Rule) => resourceNames === undefined);

/** Each method's verb, and the position of its subresource among the arguments after the target. */
const METHODS = {
  get: { verb: 'get', subresourceAt: 1 },
  list: { verb: 'list', subresourceAt: -1 },
  create: { verb: 'create', subresourceAt: -1 },
  createSub: { verb: 'create', subresourceAt: 1 },
  update: { verb: 'update', subresourceAt: 1 },
  patch: { verb: 'patch', subresourceAt: 3 },
  delete: { verb: 'delete', subresourceAt: -1 },
};

const isAllowed = (verb: string, group: string, resource: string): boolean =>
  resource === 'selfsubjectaccessreviews' ||
  RULES.some(
    (rule) => rule.verbs.includes(verb) && rule.apiGroups.includes(group) && rule.resources.includes(resource),
  );

export function withOperatorRights(client: Client): Client {
  const limited = Object.entries(METHODS).map(([method, { verb, subresourceAt }]) => [
    method,
    async (target: Target, ...rest: readonly unknown[]): Promise<unknown> => {
      const resource = [target.resource, rest[subresourceAt] ?? []].flat().join('/');
      if (!isAllowed(verb, target.group, resource))
        throw forbidden(target, '', `the operator may not ${verb} ${resource}`);
      return client[method](target, ...rest);
    },
  ]);
  return { ...client, ...Object.fromEntries(limited) };
}
