import { cause } from '../../base/cause.ts';
import { listed } from '../../base/text.ts';
import { neededMembers } from '../../members/may-stop.ts';

/** By the word of the database itself: a member without which data or the majority is gone. */
export const mayNotStop = cause({
  id: 'may-not-stop',
  kind: 'StatefulSet',
  applies(set, { observed: { data } }) {
    if (data === undefined || data.set !== set.metadata.name || data.namespace !== set.metadata.namespace) return null;
    const needed = neededMembers(data);
    const [first] = needed;
    if (first === undefined) return null;
    return {
      severity: 'risk',
      says: `${listed(needed.map(({ name }) => name))} may not stop now: ${first.why.message}`,
      rule: {
        text: data.votes
          ? 'Voters that do not answer do not count: with one less there is no majority, and nothing is written or elected.'
          : 'Followers copy from the leader with a delay. What no follower has yet is gone with the volume of the leader, and is missing when another takes over.',
        source: 'docs/why.md, members that keep data',
      },
    };
  },
});
