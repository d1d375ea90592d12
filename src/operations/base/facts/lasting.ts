import type { StatefulSet } from '../observed.ts';

/** Whether what a member writes to the volume of this name is there for its next pod. */
export function outlivesPod(name: string, { spec }: StatefulSet): boolean {
  if (spec.volumeClaimTemplates?.some(({ metadata }) => metadata.name === name)) return true;
  const volume = spec.template.spec.volumes?.find((each) => each.name === name);
  const { emptyDir, ephemeral, configMap, secret, projected, downwardAPI } = volume ?? {};
  return (emptyDir ?? ephemeral ?? configMap ?? secret ?? projected ?? downwardAPI) === undefined;
}
