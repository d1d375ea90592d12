import { expect, it } from 'vitest';
import { rulesIn } from './rights.ts';

/** A cluster with a webhook authorizer, where the user may use these verbs on anything. */
function rulesOf(fromRbac: string[], fromWebhook: string[]) {
  const resourceRules = [{ apiGroups: ['*'], resources: ['*'], verbs: fromRbac }];
  const create = async (_: unknown, { spec: { resourceAttributes: asked } }) => ({
    status: asked
      ? { allowed: [...fromRbac, ...fromWebhook].includes(asked.verb) }
      : { incomplete: true, resourceRules },
  });
  return rulesIn({ client: { create } }, 'shop');
}

it('refuses to start a Job without the permissions that a webhook gives its user', async () => {
  await expect(rulesOf(['get', 'list'], ['create'])).rejects.toThrow(/create configmaps.*RoleBinding/);
});

it('accepts an incomplete list that lacks nothing, and a user who may do everything', async () => {
  expect(await rulesOf(['get', 'create'], ['get'])).toMatchObject([{ verbs: ['get', 'create'] }]);
  expect(await rulesOf([], ['*'])).toMatchObject([{ verbs: ['*'] }]);
});
