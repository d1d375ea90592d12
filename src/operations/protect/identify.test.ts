import { expect, it } from 'vitest';
import { contextOf } from '../base/context.ts';
import { healthy, set } from '../base/testing/objects.ts';
import { factsOf } from '../members/facts.ts';
import { PROFILES } from '../members/index.ts';
import { END_OF_OUTPUT } from '../members/transport.ts';
import { checkMayLend, whyBackupsFail } from './backup-method.ts';
import { identify } from './identify.ts';
import { loginRole } from './login-role.ts';
import { planProtection } from './plan.ts';

const OPTIONS = { namespace: 'shop', name: 'web' };
const NOTHING = { policies: [], budgets: [], schedules: [] };
const NO_SHELL = 'exec: "sh": executable file not found in $PATH';
const profileNamed = (wanted) => PROFILES.find(({ name }) => name === wanted);
const list = async ({ resource }) => ({ items: resource === 'pods' ? healthy().pods : [] });
const fails = (message) => () => Promise.reject(new Error(message));

async function renamed({ options, schedules = [], beside = 'postgres', silent, patch = async () => {} }) {
  const exec = async (_request, { output }) =>
    output.write(`1 (postgres) S 0 0\n2 (${beside}) S 1 0\n${END_OF_OUTPUT}`);
  const context = contextOf({
    client: { list, exec, patch, get: async () => ({ metadata: { name: 'web' }, spec: {} }) },
  });
  const query = async () => ({ members: [{ name: 'web-0', silent }] });
  const found = await identify(context, { ...OPTIONS, ...options }, { set: set(), schedules }, query);
  return planProtection(OPTIONS, { ...NOTHING, ...found });
}

it('annotates and gates a renamed database', async () => {
  const plan = await renamed({ beside: 'repmgrd' });
  expect(plan).toMatchObject({ addsProfile: 'postgresql', policy: 'web' });
  expect(plan.unprotected[0].reason).toBe('UnknownFailoverManager');
});

it.each([
  { options: { annotate: false } },
  { schedules: [{ metadata: { name: 'web' }, spec: { backup: { volumes: 'only' } } }] },
  {
    schedules: [{ metadata: { name: 'all' }, spec: { backup: { volumes: 'only' }, target: { helmRelease: 'shop' } } }],
  },
  { beside: 'puma' },
  { silent: 'wrong password' },
  { patch: fails('forbidden') },
])('only suggests the annotation: %j', async (given) => {
  const { addsProfile, policy, unprotected } = await renamed(given);
  expect([addsProfile, policy]).toEqual([undefined, null]);
  expect(unprotected[0].params.advice).toContain('perdure.dev/data-profile=postgresql');
});

it("puts an init container's password into a new policy, and lets the operator read only that Secret", async () => {
  const spec = {
    initContainers: [{ volumeMounts: [{ name: 'auth' }] }],
    volumes: [{ name: 'auth', secret: { secretName: 'users' } }],
  };
  const objects = {
    secrets: { data: { 'tls.key': '', password: '', 'default-password': '' } },
    clusterrolebindings: { metadata: {}, subjects: [{ namespace: 'ops' }] },
  };
  const context = contextOf({ client: { get: async ({ resource }) => objects[resource] ?? null } });
  const tried = [];
  const query = async (_set, _profile, secret) => {
    tried.push(secret?.passwordKey);
    return { profile: 'redis', members: [{ name: 'web-0', silent: tried.length < 3 ? 'NOAUTH' : undefined }] };
  };
  const known = { set: set({ spec: { template: { spec } } }), profile: profileNamed('redis') };
  const facts = { ...NOTHING, ...(await identify(context, OPTIONS, known, query)) };
  const [policy] = planProtection(OPTIONS, facts).wanted;
  expect(tried).toEqual([undefined, 'password', 'default-password']);
  expect(policy.spec.connection).toEqual({ secret: { name: 'users', passwordKey: 'default-password' } });
  expect(await loginRole(context, facts, policy)).toMatchObject([
    { kind: 'Role', rules: [{ resourceNames: ['users'], verbs: ['get'] }] },
    { subjects: [{ namespace: 'ops', name: 'perdure-operator' }] },
  ]);
  expect(() => planProtection(OPTIONS, { ...facts, policies: [{ ...policy, spec: {} }] })).toThrow('default-password');
});

it('blames a missing shell, not the login', () => {
  const profile = profileNamed('redis');
  const data = { members: [factsOf('web-0', { silent: NO_SHELL }, profile, 0)] };
  expect(() => planProtection(OPTIONS, { ...NOTHING, set: set(), profile, data })).toThrow(
    /not found.*\n.*--volumes only/,
  );
});

it('does not plan to lend a shell if the workload forbids it', () => {
  const metadata = { name: 'web', annotations: { 'perdure.dev/shell-image': 'none' } };
  expect(() => checkMayLend({ ...set(), metadata })).toThrow(/shell-image=none.*\n.*--volumes only/);
  expect(() => checkMayLend(set())).not.toThrow();
});

it('finds what makes every backup fail', async () => {
  const why = (exec, profile, workload = set()) =>
    whyBackupsFail(contextOf({ client: { list, exec } }), { set: workload, profile });
  expect(await why(async () => {}, profileNamed('etcd'))).toBeNull();
  expect(await why()).toBeNull();
  const claimless = { ...set(), spec: { ...set().spec, volumeClaimTemplates: [] } };
  expect(await why(undefined, undefined, claimless)).toContain('PersistentVolumeClaim');
});
