// Property: replacing a known fact with "unknown" never turns a no into a yes.
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { unknown } from '../base/fact.ts';
import { SAFETY_FACTS } from '../base/member-facts.ts';
import { over } from '../base/testing/objects.ts';
import { mayStop } from '../members/may-stop.ts';
import { ACTIONS, KINDS, outcomeOf, snapshotOf } from './testing/scene.ts';

const SEEDS = Number(process.env.PERDURE_SEEDS ?? 100);
/** An unhealthy second leader, and a follower that is ahead but not Ready. */
const RARE_SEEDS = [804, 849, 947];
const NO = { value: false };

const TROUBLES = [
  ...[{ role: 'leader' }, { role: 'follower' }, { term: 1 }, { term: 3 }, { voters: 5 }, { persistent: false }],
  ...[{ received: 10, applied: 10 }, { applied: 10 }, { received: 90, ahead: 40 }],
  ...[{ id: 'b' }, { position: 5 }, { id: 'b', empty: true }].map((identity) => ({ identity })),
  ...[{ receiving: false }, { applying: false }, { upstream: null }, { upstream: 'web-2' }].map((link) => ({ link })),
  ...[{ needed: 2 }, { needed: 1, by: ['web-2'] }, { needed: 1, by: [] }].map((commit) => ({ commit })),
  { writes: { refusal: { reason: 'ReadOnly', params: {}, message: '' } } },
  ...[{ count: 1 }, { count: 1, volatile: true }].map((soleCopies) => ({ soleCopies })),
  ...[{ healthy: NO }, { mayStop: NO }, { mayLeave: NO }, { silent: 'timeout', persistent: null }],
  { silent: 'connection refused', listening: false },
];

function lossesFor({ verdicts, requires }) {
  // With verdicts, roles and positions are for display. A custom profile need not report terms.
  const plain = verdicts
    ? []
    : ['role', 'received', 'applied', 'persistent', 'id', 'voters', ...(requires ? ['term'] : [])];
  return [
    { silent: 'timeout', persistent: null },
    ...plain.map((fact) => ({ [fact]: null })),
    ...SAFETY_FACTS.map((fact) => ({ [fact]: unknown('the query failed') })),
    ...(verdicts ? ['healthy', 'mayStop', 'mayLeave'].map((fact) => ({ [fact]: undefined })) : []),
  ];
}

function sceneOf(profile, seed) {
  const bytes = [...createHash('sha256').update(`${seed}`).digest()];
  const draw = (bound) => bytes.pop() % bound;
  const reports = [{}, {}, {}];
  if (draw(3) === 0) {
    reports.fill({ role: 'follower', link: { upstream: 'web-2' } });
    reports[2] = { role: 'leader', commit: { by: ['web-0', 'web-1'] } };
  }
  for (let count = draw(4); count > 0; count--) {
    const [ordinal, trouble] = [draw(3), TROUBLES[draw(TROUBLES.length)]];
    if (!reports[ordinal].silent) reports[ordinal] = trouble.silent ? trouble : over(reports[ordinal], trouble);
  }
  const status = draw(2) === 0 ? { history: snapshotOf({ profile }).status.history } : {};
  const rollout = { maxLag: draw(4) === 0 ? 100 : 0, allowDowntime: draw(5) === 0 };
  return { profile, reports, status, rollout, unready: [[], [], [], [2], [draw(2)]][draw(5)] };
}

function yesesOf(scene) {
  const snapshot = snapshotOf(scene);
  const { data, status, spec } = snapshot;
  return [
    ...Object.keys(ACTIONS).filter((action) => outcomeOf(scene, action, 2, snapshot) === 'yes'),
    ...(status.health.state === 'healthy' ? ['healthy'] : []),
    ...(mayStop(data.members[2], data, spec.maxLag) ? ['mayStop'] : []),
  ];
}

it.each(Object.entries(KINDS))(
  'no decision about a %s database gains from a lost fact',
  (_, profile) => {
    const violations = [];
    const counts = { yes: 0, no: 0 };
    for (const seed of [...Array(SEEDS).keys(), ...RARE_SEEDS]) {
      const scene = sceneOf(profile, seed);
      const before = yesesOf(scene);
      counts[before.includes('destroy') ? 'yes' : 'no']++;
      for (const ordinal of before.length === 6 ? [] : [0, 1, 2])
        for (const loss of lossesFor(profile)) {
          const report = loss.silent ? loss : { ...scene.reports[ordinal], ...loss };
          const after = { ...scene, reports: scene.reports.with(ordinal, report) };
          const gained = yesesOf(after).filter((each) => !before.includes(each));
          const { reports, unready } = scene;
          if (gained.length > 0)
            violations.push(
              `seed ${seed}: ${gained} without ${Object.keys(loss)[0]} of web-${ordinal} in ${JSON.stringify({ reports, unready })}`,
            );
        }
    }
    expect(violations.toSorted((a, b) => a.length - b.length).slice(0, 12)).toEqual([]);
    expect(Math.min(counts.yes, counts.no)).toBeGreaterThan(SEEDS / 10);
  },
  600_000,
);
