// What `perdure migrate` plans and proves, on the simulated cluster of the sequence search.
import { expect, it } from 'vitest';
import { POD_DISRUPTION_BUDGETS, ROLE_BINDINGS, ROLES, STATEFUL_SETS } from '../../src/client/resources.ts';
import { BACKUP_SCHEDULES } from '../../src/operations/base/backup-schedule.ts';
import { marked } from '../../src/operations/base/protect-mark.ts';
import { BACKUP_SCHEDULE_CRD } from '../../src/operations/crds/backup-schedule.ts';
import { DATA_POLICY_CRD } from '../../src/operations/crds/data-policy.ts';
import { extendJobRole } from '../../src/operations/custody/migration/job-access.ts';
import { grantLogin } from '../../src/operations/custody/migration/login-access.ts';
import { migrate, releaseVolumes, useVolumes } from '../../src/operations/index.ts';
import { DATA_POLICIES } from '../../src/operations/policy/index.ts';
import { WORKLOAD_ROLE } from '../../src/operations/workload/operator-access.ts';
import { NAMESPACE as namespace } from '../sequences/database.ts';
import { render } from '../sequences/migration/charts.ts';
import { MigrationScene } from '../sequences/migration/scene.ts';
import { Process } from '../sequences/process.ts';
import { Scene } from '../sequences/scene.ts';

const RBAC = 'rbac.authorization.k8s.io/v1';

async function withRelease(differences, play) {
  const setup = { migrates: true, engine: 'postgresql', renames: true, ...differences };
  const scene = await Scene.start(1, setup, undefined, {}, new MigrationScene());
  const dryRun = async () => {
    const options = { namespace, name: 'db', store: false, manifests: render('second', setup), dryRun: true };
    const process = new Process(scene, { command: 'migrate' });
    const { result } = await process.run((context) => migrate(options, context));
    return (result?.risks ?? process.output).join('\n');
  };
  const run = async (operation, options, afterWrite = undefined) => {
    const process = new Process(scene, { command: 'migrate' }, afterWrite);
    const { status, result } = await process.run((context) => operation({ namespace, ...options }, context));
    return { status, result, writes: process.writes, output: process.output.join('\n') };
  };
  const there = (afterWrite = undefined) =>
    run(migrate, { name: 'db', store: false, manifests: render('second', setup) }, afterWrite);
  await scene.world.clock
    .settle(scene.install().then(() => play({ scene, dryRun, run, there, setup })))
    .finally(() => scene.stop());
}

it.for([
  [3, /all members stop together/],
  [4, /would fill more than 95% of the 4 GiB.*Give claim data-store-0 more storage/],
])('judges in a dry run whether %d GiB fit a claim of 4 GiB', ([gib, expected]) =>
  withRelease({ dataKib: gib * 2 ** 20 }, async ({ dryRun }) => expect(await dryRun()).toMatch(expected)));

it('names in a dry run the claim of a replica that is down', () =>
  withRelease({ hasReaders: true }, async ({ scene, dryRun }) => {
    expect(await dryRun()).not.toContain('only-copy');
    await scene.world.client.patch({ ...STATEFUL_SETS, namespace }, 'db-read', 'merge', {
      spec: { template: { spec: { nodeSelector: { pool: 'none' } } } },
    });
    await scene.pass(30_000);
    expect(await dryRun()).toMatch(/no member on data-db-read-0 is seen to follow.*only-copy/);
  }));

it('refuses in a dry run an image that cannot read the data', () =>
  withRelease({}, async ({ run, setup }) => {
    const manifests = JSON.parse(JSON.stringify(render('second', setup)).replace('postgres:16.', 'postgres:15.'));
    const { status, output } = await run(migrate, { name: 'db', store: false, manifests, dryRun: true });
    expect(status).toBe('refused');
    expect(output).toMatch(/cannot read the data of version 16/);
  }));

it('says that a command in the new server was killed', () =>
  withRelease({}, async ({ scene, there }) => {
    const exec = scene.containers.exec.bind(scene.containers);
    scene.containers.exec = (request, ...rest) =>
      request.pod.endsWith('-upgrade') ? Promise.reject(new Error('exit code 137')) : exec(request, ...rest);
    expect((await there()).output).toMatch(/exit code 137.*The command was killed.*memory limit/s);
  }));

it('writes nothing in a dry run of the way back, or of the release', () =>
  withRelease({}, async ({ scene, run, there }) => {
    const [name] = (await there()).result.keptVolumes;
    expect(await run(useVolumes, { name, dryRun: true })).toMatchObject({
      writes: 0,
      result: { workload: 'sts/db', plan: { downtime: 'all' } },
    });
    expect(await run(releaseVolumes, { name, dryRun: true })).toMatchObject({
      writes: 0,
      result: { deleted: [expect.stringMatching(/^data-db-0-.*-old$/)] },
    });
    await scene.world.client.delete({ ...STATEFUL_SETS, namespace }, 'store');
    await scene.pass(30_000);
    expect(await run(releaseVolumes, { name, dryRun: true })).toMatchObject({ status: 'refused', writes: 0 });
  }));

it.for([
  ['killed in its check', true, true],
  ['killed in its check, with one Service for both charts', true, false],
  ['complete', false, true],
])('repairs the Service if the old manifests are applied after a migration that was %s', ([
  ,
  isKilled,
  renamesService,
]) =>
  withRelease({ renamesService }, async ({ scene, there, setup }) => {
    const killInCheck = (_count, process) => isKilled && process.currentStep === 'check' && process.kill();
    expect((await there(killInCheck)).status).toBe(isKilled ? 'killed' : 'completed');
    for (const each of render('first', setup)) await scene.apply(each, { force: true });
    await scene.pass(5000);
    expect(scene.whyNotWhole()).not.toBeNull();
    expect(await there()).toMatchObject({ status: 'completed', output: expect.stringContaining('pointed back') });
    await scene.pass(5000);
    expect(scene.whyNotWhole()).toBeNull();
    expect(scene.workload('first')).toBeNull();
  }));

it("lets the Jobs of the database's schedule reach the new pods and Secret", () =>
  withRelease({ renamesSecret: true }, async ({ scene, there }) => {
    const name = 'perdure-backup-db';
    const roles = { ...ROLES, namespace };
    const rule = (resource, verb, resourceNames) => ({
      apiGroups: [''],
      resources: [resource],
      verbs: [verb],
      resourceNames,
    });
    const rules = [rule('secrets', 'get', ['db']), rule('pods/exec', 'create', ['db-0'])];
    const { client } = scene.world;
    await scene.apply(BACKUP_SCHEDULE_CRD);
    await scene.pass(2000);
    await client.create(roles, { apiVersion: RBAC, kind: 'Role', metadata: { name }, rules });
    const spec = { store: 's3://none', serviceAccountName: name, suspend: true, backup: { schedule: '0 2 * * *' } };
    const schedule = { apiVersion: 'perdure.dev/v1alpha1', kind: 'BackupSchedule', metadata: { name: 'db' }, spec };
    await client.create({ ...BACKUP_SCHEDULES, namespace }, schedule);
    expect((await there()).status).toBe('completed');
    expect((await client.get(roles, name)).rules).toEqual([
      ...rules,
      rule('secrets', 'get', ['store']),
      rule('pods/exec', 'create', expect.arrayContaining(['store-0'])),
    ]);
  }));

it("lets the schedule's Jobs start helper pods if the new workload has several claims", () =>
  withRelease({}, async ({ scene, run }) => {
    const name = 'perdure-backup-db';
    const roles = { ...ROLES, namespace };
    const { client } = scene.world;
    await client.create(roles, { apiVersion: RBAC, kind: 'Role', metadata: { name }, rules: [] });
    const schedule = { metadata: { namespace }, spec: { serviceAccountName: name } };
    const mayCreatePods = async (workload) => {
      await run((_options, context) => extendJobRole(context, schedule, [{ workload }], false), {});
      const { rules = [] } = await client.get(roles, name);
      return rules.some(({ resources, verbs }) => resources.includes('pods') && verbs.includes('create'));
    };
    const workload = structuredClone(scene.workload('first'));
    expect(await mayCreatePods(workload)).toBe(false);
    const [data] = workload.spec.volumeClaimTemplates;
    workload.spec.volumeClaimTemplates.push({ ...data, metadata: { name: 'wal' } });
    expect(await mayCreatePods(workload)).toBe(true);
  }));

it('lets the operator read the Secret with which the policy logs in to the new workload', () =>
  withRelease({}, async ({ scene, run }) => {
    const { client } = scene.world;
    const bindings = { ...ROLE_BINDINGS, namespace };
    const subjects = [{ kind: 'ServiceAccount', name: 'perdure', namespace: 'perdure-system' }];
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: WORKLOAD_ROLE };
    await client.create(bindings, {
      apiVersion: RBAC,
      kind: 'RoleBinding',
      metadata: { name: 'ask' },
      subjects,
      roleRef,
    });
    const migration = { own: [{ workload: scene.workload('first') }], connection: { secret: { name: 'admin' } } };
    const grant = () => run((_options, context) => grantLogin(context, namespace, migration), {});
    expect(await grant()).toMatchObject({ status: 'completed', writes: 0 });
    await scene.apply(DATA_POLICY_CRD);
    await scene.pass(2000);
    const policy = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec: {} };
    await client.create({ ...DATA_POLICIES, namespace }, policy);
    await grant();
    expect((await client.get({ ...ROLES, namespace }, 'perdure-login-db')).rules).toEqual([
      { apiGroups: [''], resources: ['secrets'], resourceNames: ['admin'], verbs: ['get'] },
    ]);
    expect((await client.get(bindings, 'perdure-login-db')).subjects).toMatchObject(subjects);
  }));

it("moves protect's disruption budget to the new pods, and back", () =>
  withRelease({}, async ({ scene, there, run }) => {
    const { client } = scene.world;
    const budgets = { ...POD_DISRUPTION_BUDGETS, namespace };
    const { selector } = scene.workload('first').spec;
    const budget = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata: { name: 'own' } };
    await client.create(budgets, marked({ ...budget, spec: { maxUnavailable: 1, selector } }));
    const [name] = (await there()).result.keptVolumes;
    expect(scene.workload('second').spec.selector).not.toEqual(selector);
    expect((await client.get(budgets, 'own')).spec.selector).toEqual(scene.workload('second').spec.selector);
    expect((await run(useVolumes, { name })).status).toBe('completed');
    expect((await client.get(budgets, 'own')).spec.selector).toEqual(selector);
  }));
