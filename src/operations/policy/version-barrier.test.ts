import { expect, it } from 'vitest';
import { container, over } from '../base/testing/objects.ts';
import { updateGate } from './gates.ts';
import { whyChangeRejected } from './replace.ts';
import { KINDS, snapshotOf } from './testing/scene.ts';

/** The reasons with which a change of image is rejected, and with which its rollout is held. */
async function verdicts(name: string, report: object, from: string, to: string, initContainers: object[] = []) {
  const template = (image: string, more = {}) => ({
    spec: { template: { spec: { containers: [container({ image })], ...more } } },
  });
  const scene = snapshotOf({ profile: { ...KINDS.replicated, name }, reports: { 2: report } }, 'update');
  const members = scene.facts.members.map((each) => over(each, { pod: template(from).spec.template }));
  const status = { formats: [{ image: from, formats: [report.format] }] };
  const before = over(scene, { status, facts: { members, set: template(from) } });
  const after = over(before, { facts: { set: template(to, { initContainers }) } });
  const rejected = await whyChangeRejected(before.facts.set, after.facts.set, before, async () => before);
  return [rejected?.reason, updateGate(after.facts.members[2], after)?.reason];
}

const PG = { version: '15.4', format: '15' };

it.each([
  ['postgresql', PG, 'postgres:15', 'postgres:16', 'ImageNeedsConversion'],
  ['postgresql', PG, 'postgres:latest', 'postgis/postgis:17-3.5', 'ImageNeedsConversion'],
  ['postgresql', PG, 'timescaledb:2.17.2-pg15', 'timescaledb:2.17.2-pg16', 'ImageNeedsConversion'],
  ['patroni', { ...PG, version: '150004' }, 'team/ha:15.4', 'team/ha:16.1', 'ImageNeedsConversion'],
  ['mysql', { version: '5.7.44', format: '5.7' }, 'mysql:5.7', 'mysql:8.4', 'NoUpgradePath'],
  ['mongodb', { version: '7.0.9', format: '6.0' }, 'mongo:7.0', 'mongo:8.0', 'NoUpgradePath'],
  ['postgresql', PG, 'postgres:15.4', 'postgres:15.9', undefined],
  ['postgresql', PG, 'team/postgres:20', 'team/postgres:21', undefined],
  ['postgresql', PG, 'postgres:15', 'pgautoupgrade/pgautoupgrade:16-alpine', undefined],
  ['mysql', { version: '8.0.40', format: '8.0' }, 'mysql:8.0', 'mysql:8.4', undefined],
])('judges %s with %j from %s to %s', async (profile, report, from, to, expected) => {
  expect(await verdicts(profile, report, from, to)).toEqual([expected, expected]);
});

it('allows a new major version if an init container converts the data', async () => {
  const converter = container({ name: 'pg-upgrade' });
  expect(await verdicts('postgresql', PG, 'postgres:15', 'postgres:16', [converter])).toEqual([undefined, undefined]);
});
