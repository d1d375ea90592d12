import { describe, expect, it } from 'vitest';
import { pod } from '../base/testing/objects.ts';
import { leaderAfter, ROLE_LABEL, roleChanges } from './roles.ts';

/** What the members say, in their order: `leader 3`, `follower 3`, `leader`; null: nothing. */
const said = (...words) => ({
  members: words.map((text, ordinal) => {
    const [role = null, term = null] = text?.split(' ') ?? [];
    return { name: `web-${ordinal}`, role, term: term === null ? null : Number(term) };
  }),
});
const labelled = (...roles) =>
  roles.map((role, ordinal) => pod(ordinal, role === null ? {} : { metadata: { labels: { [ROLE_LABEL]: role } } }));
const due = (pods, data, leader) => roleChanges(pods, data, leader).map(({ member, role }) => `${member} ${role}`);
const first = { member: 'web-0', term: 3 };

describe('the leader', () => {
  it('is who says so in the newest term', () => {
    expect(leaderAfter(undefined, said('leader 3', 'follower 3'))).toEqual(first);
    expect(leaderAfter(first, said('leader 3', 'leader 4'))).toEqual({ member: 'web-1', term: 4 });
  });

  it('is not who comes back from an older term, while the present one is silent', () => {
    const second = { member: 'web-1', term: 4 };
    expect(leaderAfter(second, said('leader 3', null))).toEqual(second);
  });

  it('stays the same where nobody leads, nobody answers, or two say so', () => {
    for (const words of [
      ['follower 3', 'follower 3'],
      [null, null],
      ['leader', 'leader'],
      ['follower 4', 'leader 2'],
    ])
      expect(leaderAfter(first, said(...words))).toEqual(first);
  });

  it('changes without terms when one alone says so', () => {
    expect(leaderAfter({ member: 'web-0' }, said('follower', 'leader'))).toEqual({ member: 'web-1' });
  });
});

describe('labels of roles', () => {
  it('are set where they lack, and then left alone', () => {
    const data = said('leader 3', 'follower 3', null);
    expect(due(labelled(null, null, null), data, first)).toEqual(['web-1 follower', 'web-0 leader']);
    expect(due(labelled('leader', 'follower', 'follower'), data, first)).toEqual([]);
  });

  it('are taken from the old leader before the new one has them', () => {
    const second = { member: 'web-1', term: 4 };
    const before = labelled('leader', 'follower');
    expect(due(before, said(null, 'leader 4'), second)).toEqual(['web-0 null', 'web-1 leader']);
    expect(due(before, said('follower 4', 'leader 4'), second)).toEqual(['web-0 follower', 'web-1 leader']);
    // It has not heard yet that it leads no more.
    expect(due(before, said('leader 3', 'leader 4'), second)).toEqual(['web-0 null', 'web-1 leader']);
  });

  it('outlast a silence', () => {
    expect(due(labelled('leader', 'follower'), said(null, null), first)).toEqual([]);
  });
});
