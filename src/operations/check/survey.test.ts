import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ManifestError, readObjects } from '../../client/manifests/index.ts';
import { kindOf } from '../../client/target-of.ts';
import type { KubeObject } from '../../schema/object.ts';
import { applyStrategicMerge } from '../../schema/patch/index.ts';
import { ago, changed, claim, healthy, NOW, over } from '../base/testing/objects.ts';
import { CHECKS } from './rules/index.ts';
import { survey } from './survey.ts';
import { asContainer, CASES as PLAIN_CASES, PRODUCTION, SOUND_CASES } from './testing/cases.ts';
import { CHART_CASES, SOUND_IN_CHARTS } from './testing/chart-cases.ts';
import { answering, copy, LIVE_CASES } from './testing/live-cases.ts';
import { observedInManifests } from './written.ts';

const CASES = [...PLAIN_CASES, ...CHART_CASES];

const check = async (objects: readonly KubeObject[]) => {
  const manifests = await readObjects(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }), 'test');
  return survey(observedInManifests(manifests, 'default'), 0).findings;
};

const merged = (object: KubeObject, patch: object): KubeObject =>
  applyStrategicMerge(object, patch, kindOf(object)!.struct) as unknown as KubeObject;

describe('check', () => {
  it('finds nothing in a set that is ready for production', async () => {
    expect((await check(PRODUCTION)).map(({ check: id, says }) => `${id}: ${says}`)).toEqual([]);
  });

  it('knows the CronJobs of our own example', async () => {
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

  it.each(CASES)('$check: $says', async ({ check: id, severity, says, set = {}, others = [], without = [] }) => {
    const names = new Set(others.map(({ kind, metadata }) => `${kind}/${metadata.name}`));
    const objects = PRODUCTION.filter(
      ({ kind, metadata }) =>
        !names.has(`${kind}/${metadata.name}`) && !without.includes(kind) && !without.includes(metadata.name ?? ''),
    )
      .map((object) => (object.kind === 'StatefulSet' ? over<KubeObject>(object, set) : object))
      .concat(others);
    const findings = await check(objects);
    const found = findings.find((finding) => finding.check === id);
    expect(found, `found ${findings.map((finding) => finding.check).join(', ')}`).toBeDefined();
    expect([found!.severity, found!.says]).toEqual([severity, says]);
    expect(found!.rule?.source).toBeTruthy();
    // What it says to write mends it.
    for (const { patch } of found!.ways) {
      if (patch === undefined) continue;
      const mended = objects.map((object) =>
        object.kind === patch.kind && object.metadata.name === patch.name ? merged(object, patch.patch) : object,
      );
      expect((await check(mended)).map((finding) => finding.check)).not.toContain(id);
    }
  });

  it.each([
    ...SOUND_CASES,
    ...SOUND_IN_CHARTS,
  ])('says nothing of %s where %s', async (id, _because, set, others = []) => {
    const objects = PRODUCTION.map((object) =>
      object.kind === 'StatefulSet' ? over<KubeObject>(object, set) : object,
    ).concat(others);
    expect((await check(objects)).map((finding) => finding.check)).not.toContain(id);
  });

  it('refuses what is written for a version that is gone', async () => {
    const objects = PRODUCTION.map((object) =>
      object.kind === 'StatefulSet' ? { ...object, apiVersion: 'apps/v1beta1' } : object,
    );
    await expect(check(objects)).rejects.toThrow(
      'StatefulSet of apps/v1beta1 went with Kubernetes 1.16; write apps/v1 instead',
    );
  });

  it.each(LIVE_CASES)('$check: $says', ({ check: id, severity, says, world, answers }) => {
    const found = survey(world, NOW, [], answers).findings.find((finding) => finding.check === id);
    expect([found?.severity, found?.says]).toEqual([severity, says]);
  });

  it('adds nothing for members that answer well, or for a weekly backup of three days ago', () => {
    const { world, answers } = answering(true, { role: 'leader', voters: 3 }, {}, {});
    expect(survey(world, NOW, [], answers)).toEqual(survey(world, NOW));
    const beside = copy({ status: { lastSuccessfulTime: ago(72 * 3600) } }).map((job) =>
      over<KubeObject>(job, { spec: { schedule: '0 3 * * 0' } }),
    );
    expect(survey({ ...world, beside }, NOW).findings.map(({ check: id }) => id)).not.toContain('backup-late');
  });

  it('tells of a claim that is deleted under a member that still runs', () => {
    const metadata = { deletionTimestamp: ago(3600), finalizers: ['kubernetes.io/pvc-protection'] };
    const { findings } = survey(changed(healthy(), { claims: [claim(1, { metadata })] }), NOW);
    expect(findings[0]).toMatchObject({ check: 'claim-terminating', severity: 'warning' });
  });

  it('takes nothing away by its patches', async () => {
    const volumeClaimTemplates = [
      { metadata: { name: 'data' }, spec: {} },
      { metadata: { name: 'log' }, spec: { storageClassName: 'fast' } },
    ];
    const hasty = asContainer({ resources: {}, livenessProbe: { exec: { command: ['slow'] }, timeoutSeconds: 9 } });
    const set = over<KubeObject>(PRODUCTION.at(-1)!, hasty, { spec: { volumeClaimTemplates } });
    const patches = (await check([set])).flatMap(({ ways }) => ways[0]?.patch?.patch ?? []);
    const { spec } = patches.reduce<KubeObject>(merged, set);
    expect(spec.volumeClaimTemplates).toMatchObject([{ spec: { storageClassName: 'CLASS' } }, volumeClaimTemplates[1]]);
    const [{ startupProbe, resources }] = spec.template.spec.containers;
    expect([startupProbe.timeoutSeconds, resources]).toEqual([9, { requests: { memory: '1Gi' } }]);
  });

  it('takes manifests that lack any of their fields, or refuses them with a reason', async () => {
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

/** A copy with another value at one place. */
function without(value: unknown, [key, ...path]: Path, other: unknown): unknown {
  const copy = structuredClone(value) as Record<string, unknown>;
  if (path.length > 0) copy[key!] = without(copy[key!], path, other);
  else if (other === undefined && !Array.isArray(copy)) delete copy[key!];
  else copy[key!] = other;
  return copy;
}
