import { expect, it } from 'vitest';
import { historyIn, recordsLoss, withDelegated, withInherited, withoutEnded } from './losses.ts';

const lost = [{ setUid: 'first', member: 'db-0', lost: { reason: 'LeaderRewound' } }];
const ledger = withDelegated({ history: [], losses: [], volumes: {} }, ['volume'], lost);

it("applies a DataPolicy's loss only to a later StatefulSet with the same volumes", () => {
  expect(recordsLoss(historyIn(ledger, ['volume'], 'first'))).toBe(false);
  expect(recordsLoss(historyIn(ledger, ['volume'], 'second'))).toBe(true);
  expect(recordsLoss(historyIn(ledger, ['other'], 'second'))).toBe(false);
});

it('ends it only when the history of its own StatefulSet is seen without it', () => {
  for (const history of [[], lost, [{ setUid: 'second' }]]) expect(withoutEnded(ledger, history)).toBe(ledger);
  expect(withoutEnded(ledger, [{ setUid: 'first' }]).losses).toEqual([]);
});

it('passes a loss on only if none of its volumes is left', () => {
  const ledger = {
    history: [],
    volumes: {},
    losses: [{ volumes: ['a', 'b'], history: [{ member: 'db-0', lost: {} }] }],
  };
  const applies = (existing) =>
    recordsLoss(historyIn(withInherited(ledger, { volumes: ['new'], existing }), ['new'], 'second'));
  expect([applies(['new']), applies(['new', 'b'])]).toEqual([true, false]);
});
