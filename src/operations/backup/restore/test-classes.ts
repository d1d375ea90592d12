// Keeps a restore test from leaving its volumes behind.
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { temporaryClassFor } from '../../workload/temporary-classes.ts';
import { withClaims } from './reshape.ts';

const claimsIn = (object: KubeObject): readonly KubeObject[] =>
  object.kind === 'PersistentVolumeClaim' ? [object] : (object.spec?.volumeClaimTemplates ?? []);

/** @throws OperationError if a volume with a copy of the data would stay */
export async function inTemporaryClasses(
  context: Context,
  objects: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  const classes = new Map<string | undefined, string | undefined>();
  for (const original of new Set(objects.flatMap(claimsIn).map(({ spec }) => spec?.storageClassName))) {
    const { name, whyRetained } = await temporaryClassFor(context, original);
    if (whyRetained !== undefined)
      throw new OperationError(
        `the test would leave a copy of the data behind, because ${whyRetained}. Run "perdure protect" on the workload, which provides a class for tests, or name one with --storage-class (spec.test.storageClass in a BackupSchedule)`,
      );
    if (name !== original) classes.set(original, name);
  }
  if (classes.size === 0) return objects;
  return withClaims(objects, (claim) => {
    const storageClassName = classes.get(claim.spec?.storageClassName);
    return storageClassName === undefined ? claim : { ...claim, spec: { ...claim.spec, storageClassName } };
  });
}
