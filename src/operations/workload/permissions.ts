import type { Target } from '../../client/client.ts';
import { SUBJECT_ACCESS_REVIEWS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';

const REVIEWS = { ...SUBJECT_ACCESS_REVIEWS, resource: 'selfsubjectaccessreviews' };

export interface Permission extends Target {
  readonly verb: string;
  readonly subresource?: string;
}

export const permissions = (on: Omit<Permission, 'verb'>, ...verbs: readonly string[]): readonly Permission[] =>
  verbs.map((verb) => ({ ...on, verb }));

/**
 * Returns a message about the first permission in `needed` that the user lacks, or undefined if the user has them all.
 */
export async function deniedAmong({ client }: Context, needed: readonly Permission[]): Promise<string | undefined> {
  const answers = await Promise.all(
    needed.map((resourceAttributes) =>
      client.create<KubeObject>(REVIEWS, {
        ...{ apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview' },
        spec: { resourceAttributes },
      }),
    ),
  );
  const denied = needed.find((_, index) => answers[index]!.status?.allowed !== true);
  return denied && `you may not ${denied.verb} ${[denied.resource, denied.subresource ?? []].flat().join('/')}`;
}
