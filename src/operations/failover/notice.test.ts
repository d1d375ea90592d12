import { expect, it } from 'vitest';
import { NO_STANDBY } from '../databases/standby-driver.ts';
import { type Suspicion, suspicionAfter } from './notice.ts';
import { both, leader, RECORD, standby, survey } from './testing/surveys.ts';

const MISSES = { leader: 'silent', isStreaming: false, silentMs: null };
const missing = both(MISSES);
const empty = leader({ identity: 'other', isNew: true });

/** Takes a survey each second. Returns the trouble and the second at which the leader counts as lost, or 'never'. */
function loss(surveyAt) {
  let suspicion: Suspicion | undefined;
  for (let second = 0; second <= 200; second++) {
    suspicion = suspicionAfter(suspicion, surveyAt(second), RECORD, { began: second * 1000, now: second * 1000 });
    if (suspicion?.isLost) return `${suspicion.trouble} ${second}`;
  }
  return 'never';
}

it.each([
  ['its node is dead', 'unreachable 3', survey(leader('unreachable'), missing)],
  [
    'its node died while it stopped',
    'unreachable 3',
    survey(leader('unreachable', { state: 'stopping', isNodeLost: true }), missing),
  ],
  ['its standbys cannot reach it', 'isolated 3', survey(leader(), missing)],
  ['its server hangs', 'hung 20', survey(leader('hung'))],
  ['its disk hangs', 'disk 20', survey(leader({ isWritingLog: true }))],
  ['no node takes its pod', 'unschedulable 15', survey(leader('failed', { state: 'unschedulable' }), missing)],
  ['it does not start', 'down 120', survey(leader('failed', { state: 'starting' }), missing)],
  ['it came back empty', 'empty 0', survey(empty, missing)],
  ['it starts on an empty volume', 'empty 0', { ...survey(leader('failed'), missing), startsEmpty: true }],
  ['it has been empty for long', 'empty 0', survey(leader({ identity: 'other', waitsFor: [NO_STANDBY] }), missing)],
  ['its log has grown since it was silenced', 'behind 1', survey(leader({ position: 200, waitsFor: [NO_STANDBY] }))],
  ['its volume was rolled back', 'behind 1', survey(leader({ position: 90 }), both({ isStreaming: false }))],
  [
    'its log has outgrown its standbys since a rollback',
    'behind 1',
    { ...survey(leader({ position: 200 })), hasDiverged: true },
  ],
  ['it has rewritten log that its standbys have', 'behind 0', survey(leader({ rewrittenBefore: 100 }))],
  ['its standbys lack that log too', 'never', survey(leader({ position: 200, rewrittenBefore: 101 }))],
  [
    'it has rewritten log that a silent standby may have',
    'behind 0',
    survey(leader({ position: 200, rewrittenBefore: 101 }), [standby(1), standby(2, 'unreachable')]),
  ],
  ['it runs on a deposed volume, and no standby answers', 'behind 1', survey(leader({ timeline: 1 }), both('failed'))],
  ['it runs on a deposed volume', 'behind 1', survey(leader({ timeline: 1, position: 200 }))],
  [
    'it starts, and the operator is cut off from it',
    'down 120',
    survey(leader('unreachable', { isReady: false }), missing),
  ],
  ['it is healthy', 'never', survey()],
  ['only the operator is cut off from it', 'never', survey(leader('unreachable'))],
  ['the operator is cut off from all members', 'never', survey(leader('unreachable'), both('unreachable'))],
  ['one standby still reaches it', 'never', survey(leader('unreachable'), [standby(1, MISSES), standby(2)])],
  ['it is slow to connect, but sends log', 'never', survey(leader('unreachable'), both({ leader: 'silent' }))],
  ['its only witness may be cut off', 'never', survey(leader(), [standby(1, MISSES), standby(2, 'failed')])],
  ['it was asked to stop', 'never', survey(leader('unreachable', { state: 'stopping' }), missing)],
  ['it replays its log', 'never', survey(leader('failed'), both({ ...MISSES, leader: 'starting' }))],
  ['a new template fails', 'never', survey(leader('failed', { revision: 'second' }), missing)],
  ['a command has the lock', 'never', { ...survey(empty, missing), operation: 'perdure restore' }],
  ['it was read before its standbys', 'never', survey(leader({ position: 90 }))],
  [
    'it was restored to a new timeline',
    'never',
    survey(leader({ timeline: 3, position: 90 }), both({ isStreaming: false })),
  ],
  ['all members have new data', 'never', survey(empty, both({ identity: 'other', name: null }))],
  [
    'all claims are new',
    'never',
    survey(
      empty,
      both().map((each) => ({ ...each, claimUid: 'new' })),
    ),
  ],
])('a leader when %s: %s', (_, expected, seen) => {
  expect(loss(() => seen)).toBe(expected);
});

it.each([
  ['a slow disk', 'never', (second) => survey(leader({ isWritingLog: true, position: 100 + Math.floor(second / 15) }))],
  ['a hung query beside commits', 'never', (second) => survey(leader('hung'), both({ position: second }))],
  ['log that reaches no standby', 'isolated 3', (second) => survey(leader({ position: 100 + second }), missing)],
  ['a crash loop', 'crashing 50', (second) => survey(leader('failed', { restarts: Math.floor(second / 10) }), missing)],
])('progress with %s: %s', (_, expected, surveyAt) => {
  expect(loss(surveyAt)).toBe(expected);
});

it('does not take its own pause for a hang of the leader', () => {
  expect(suspicionAfter(undefined, survey(leader('hung')), RECORD, { began: 0, now: 60_000 })?.isLost).toBe(false);
});
