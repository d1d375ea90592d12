// A host binary runs in place of a missing image, whatever its tag. A drill of another version proves nothing.

import type { MemberFacts } from '../operations/base/member-facts.ts';
import type { Pod } from '../operations/base/observed.ts';
import { compare, versionIn } from '../operations/databases/upgrade-paths.ts';
import type { KubeObject } from '../schema/object.ts';
import { FINDINGS, type Finding } from './verdict.ts';

/** Finds a member that runs a host binary whose version no image of its pod names. */
export function otherVersionIn(
  members: readonly Pod[],
  facts: readonly MemberFacts[],
  events: readonly KubeObject[],
): Finding | undefined {
  return members.flatMap(({ metadata: { name: member = '' }, spec }) => {
    const version = facts.find(({ name }) => name === member)?.version;
    const onHost = spec.containers.filter(({ name }) =>
      events.some(
        ({ reason, involvedObject }) =>
          reason === 'ProgramOfMachine' &&
          involvedObject.name === member &&
          involvedObject.fieldPath === `spec.containers{${name}}`,
      ),
    );
    const isNamed = spec.containers.some(({ image = '' }) => compare(versionIn(image), version ?? '') === 0);
    return onHost[0] && version && !isNamed
      ? FINDINGS.OtherVersion({ member, version, image: onHost[0].image ?? '' })
      : [];
  })[0];
}
