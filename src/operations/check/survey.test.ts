import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ManifestError, readObjects } from '../../client/manifests/index.ts';
import { kindOf } from '../../client/target-of.ts';
import type { KubeObject } from '../../schema/object.ts';
import { applyStrategicMerge } from '../../schema/patch/index.ts';
import type { Pod } from '../base/observed.ts';
import {
  ago,
  changed,
  claim,
  healthy,
  container as liveContainer,
  set as liveSet,
  NOW,
  over,
  pod,
  unready,
} from '../base/testing/objects.ts';
import { reporting } from '../base/testing/reports.ts';
import { observedInManifests } from './manifests.ts';
import { CHECKS } from './rules/index.ts';
import { type CheckFinding, survey } from './survey.ts';
import { asContainer, type CheckCase, FALSE_ALARMS, CASES as PLAIN_CASES, PRODUCTION } from './testing/cases.ts';
import { CAVEAT_CASES, CAVEAT_FALSE_ALARMS } from './testing/caveat-cases.ts';
import { CHART_CASES, CHART_FALSE_ALARMS } from './testing/chart-cases.ts';
import { backupJob, LIVE_CASES } from './testing/live-cases.ts';
import { STARTUP_CASES, STARTUP_FALSE_ALARMS } from './testing/startup-cases.ts';

const CASES = [...PLAIN_CASES, ...CHART_CASES, ...STARTUP_CASES, ...CAVEAT_CASES];

const check = async (objects: readonly KubeObject[]) => {
  const manifests = await readObjects(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }), 'test');
  return survey(observedInManifests(manifests, 'default'), 0).findings;
};

const merged = (object: KubeObject, patch: object): KubeObject =>
  applyStrategicMerge(object, patch, kindOf(object)!.struct) as unknown as KubeObject;

function objectsOf({ set = {}, others = [], without = [] }: CheckCase): readonly KubeObject[] {
  const replaced = new Set(others.map(({ kind, metadata }) => `${kind}/${metadata.name}`));
  return PRODUCTION.filter(
    ({ kind, metadata: { name = '' } }) =>
      !replaced.has(`${kind}/${name}`) && !without.includes(kind) && !without.includes(name),
  )
    .map((object) => (object.kind === 'StatefulSet' ? over<KubeObject>(object, set) : object))
    .concat(others);
}

function expectFinding(
  findings: readonly CheckFinding[],
  { check: id, severity, reason, params = {} }: CheckCase,
): CheckFinding {
  const found = findings.find((finding) => finding.check === id);
  expect(found, `found ${findings.map((finding) => finding.check).join(', ')}`).toMatchObject({
    severity,
    params,
    ...(reason && { reason }),
  });
  if (!('caveat' in params)) expect(found!.params.caveat).toBeUndefined();
  return found!;
}

describe('check', () => {
  it('finds nothing in a set that is ready for production', async () => {
    expect((await check(PRODUCTION)).map(({ check: id, says }) => `${id}: ${says}`)).toEqual([]);
  });

  it('recognizes the CronJobs of the backup example', async () => {
    const text = readFileSync(new URL('../../../examples/backups/backups.yaml', import.meta.url), 'utf8');
    const jobs = (await readObjects(text.replaceAll('ledger-store', 'db'), 'example')).map(({ object }) => object);
    const others = PRODUCTION.filter(({ kind }) => kind !== 'CronJob');
    expect((await check([...others, ...jobs])).map(({ check: id }) => id)).toEqual([]);
    const untested = jobs.filter(({ metadata }) => metadata.name !== 'restore-test');
    expect((await check([...others, ...untested])).map(({ check: id }) => id)).toEqual(['restore-untested']);
  });

  it('has a case for every check', () => {
    const covered = new Set([...CASES, ...LIVE_CASES].map(({ check: id }) => id));
    expect(CHECKS.map(({ id }) => id).filter((id) => !covered.has(id))).toEqual([]);
  });

  it.each(CASES)('$check: $reason as $severity', async (each) => {
    const objects = objectsOf(each);
    const found = expectFinding(await check(objects), each);
    expect(found.rule?.source).toBeTruthy();
    // Each suggested patch removes the finding.
    for (const { patch } of found.ways) {
      if (patch === undefined) continue;
      const fixed = objects.map((object) =>
        object.kind === patch.kind && object.metadata.name === patch.name ? merged(object, patch.patch) : object,
      );
      expect((await check(fixed)).map((finding) => finding.check)).not.toContain(each.check);
    }
  });

  it('wording: every message is complete, and never contains a secret', async () => {
    const findings = [
      ...(await Promise.all(CASES.map((each) => check(objectsOf(each))))).flat(),
      ...LIVE_CASES.flatMap(({ world, reports }) => survey(world, NOW, [], reports).findings),
    ];
    expect(
      findings.map(({ says }) => says).filter((says) => /undefined|NaN|\[object|\.$|example\b/.test(says)),
    ).toEqual([]);
    expect(findings.map(({ says }) => says)).toEqual(
      expect.arrayContaining([
        'container db has limits.memory: 512m, which is 0.512 bytes; the container cannot run',
        `PostgreSQL's data directory /var/lib/postgresql/data is on the image's VOLUME /var/lib/postgresql/data, not on volume "data" at /var/lib/postgresql; it is lost when the pod is replaced (not confirmed: Secret elsewhere was not read and may set variables that change this)`,
      ]),
    );
  });

  it.each([
    ...FALSE_ALARMS,
    ...CHART_FALSE_ALARMS,
    ...STARTUP_FALSE_ALARMS,
    ...CAVEAT_FALSE_ALARMS,
  ])('does not report %s when %s', async (id, _because, set, others = []) => {
    const objects = PRODUCTION.map((object) =>
      object.kind === 'StatefulSet' ? over<KubeObject>(object, set) : object,
    ).concat(others);
    expect((await check(objects)).map((finding) => finding.check)).not.toContain(id);
  });

  it('rejects a removed API version', async () => {
    const objects = PRODUCTION.map((object) =>
      object.kind === 'StatefulSet' ? { ...object, apiVersion: 'apps/v1beta1' } : object,
    );
    await expect(check(objects)).rejects.toThrow(/apps\/v1beta1.*1\.16.*apps\/v1/);
  });

  it.each(LIVE_CASES)('$check: $reason as $severity in a cluster', (each) => {
    expectFinding(survey(each.world, NOW, [], each.reports).findings, each);
  });

  it('drops a predicted start failure when a pod of the current template is Ready', () => {
    const containers = [liveContainer({ securityContext: { runAsUser: 999 } })];
    const statefulSets = [liveSet({ spec: { template: { spec: { containers } } } })];
    const checksWith = (part: object) => {
      const pods = [0, 1, 2].map((ordinal) => over<Pod>(pod(ordinal, part), { spec: { containers } }));
      return survey(changed(healthy(), { statefulSets, pods }), NOW).findings.map(({ check: id }) => id);
    };
    expect(checksWith(unready(240))).toContain('volume-not-writable');
    expect(checksWith({})).not.toContain('volume-not-writable');
  });

  it('reports nothing for healthy members, or for a weekly backup that is three days old', () => {
    const { world, reports } = reporting(true, { role: 'leader', voters: 3 }, {}, {});
    const restartEffects = { 'shop/web-0': [], 'shop/web-1': [], 'shop/web-2': [] };
    expect(survey({ ...world, restartEffects }, NOW, [], reports)).toEqual(survey(world, NOW));
    const beside = backupJob({ status: { lastSuccessfulTime: ago(72 * 3600) } }).map((job) =>
      over<KubeObject>(job, { spec: { schedule: '0 3 * * 0' } }),
    );
    expect(survey({ ...world, beside }, NOW).findings.map(({ check: id }) => id)).not.toContain('backup-late');
  });

  it('reports a claim that is being deleted while its pod runs', () => {
    const metadata = { deletionTimestamp: ago(3600), finalizers: ['kubernetes.io/pvc-protection'] };
    const { findings } = survey(changed(healthy(), { claims: [claim(1, { metadata })] }), NOW);
    expect(findings[0]).toMatchObject({ check: 'claim-terminating', severity: 'warning' });
  });

  it('suggests patches that keep the other settings', async () => {
    const volumeClaimTemplates = [
      { metadata: { name: 'data' }, spec: {} },
      { metadata: { name: 'log' }, spec: { storageClassName: 'fast' } },
    ];
    const slowProbe = asContainer({ resources: {}, livenessProbe: { exec: { command: ['slow'] }, timeoutSeconds: 9 } });
    const set = over<KubeObject>(PRODUCTION.at(-1)!, slowProbe, { spec: { volumeClaimTemplates } });
    const patches = (await check([set])).flatMap(({ ways }) => ways[0]?.patch?.patch ?? []);
    const { spec } = patches.reduce<KubeObject>(merged, set);
    expect(spec.volumeClaimTemplates).toMatchObject([{ spec: { storageClassName: 'CLASS' } }, volumeClaimTemplates[1]]);
    const [{ startupProbe, resources }] = spec.template.spec.containers;
    expect([startupProbe.timeoutSeconds, resources]).toEqual([9, { requests: { memory: '1Gi' } }]);
  });

  it('accepts manifests with any field missing, or rejects them with a ManifestError', async () => {
    const objects = [
      ...PRODUCTION,
      ...CASES.flatMap(({ others = [] }) => others).filter(({ kind }) => kind !== 'StatefulSet'),
    ];
    for (const object of objects)
      for (const path of pathsIn(object).filter(([first]) => first === 'spec'))
        for (const value of [undefined, null]) {
          const broken = without(object, path, value) as KubeObject;
          const rest = PRODUCTION.filter(
            ({ kind, metadata }) => kind !== broken.kind || metadata.name !== object.metadata.name,
          );
          const answer = await check([...rest, broken]).catch((error: unknown) => error);
          if (answer instanceof Error)
            expect(answer, `${object.kind} without ${path.join('.')}: ${answer.stack}`).toBeInstanceOf(ManifestError);
        }
  });
});

type Path = readonly string[];

const pathsIn = (value: unknown): Path[] =>
  typeof value !== 'object' || value === null
    ? []
    : Object.entries(value).flatMap(([key, each]) => [[key], ...pathsIn(each).map((path) => [key, ...path])]);

/** A copy with the value at one path replaced or removed. */
function without(value: unknown, [key, ...path]: Path, other: unknown): unknown {
  const copy = structuredClone(value) as Record<string, unknown>;
  if (path.length > 0) copy[key!] = without(copy[key!], path, other);
  else if (other === undefined && !Array.isArray(copy)) delete copy[key!];
  else copy[key!] = other;
  return copy;
}
