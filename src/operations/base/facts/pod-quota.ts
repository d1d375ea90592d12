import { quantityMilli } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';

const POD_RESOURCE = /^(?:(?:count\/)?pods|(?:requests\.|limits\.)?(?:cpu|memory))$/;

/**
 * Why a quota would reject the replacement of any pod, as after it was lowered below its use. A quota with scopes may
 * not apply to the pod, so it does not count.
 */
export function whyNoPodFits({ metadata, spec, status }: KubeObject): string | undefined {
  if (spec?.scopes?.length > 0 || spec?.scopeSelector !== undefined) return undefined;
  for (const [key, hard] of Object.entries<string>(status?.hard ?? {})) {
    const used = status.used?.[key] ?? '0';
    if (POD_RESOURCE.test(key) && quantityMilli(used) > quantityMilli(hard))
      return `a stopped member could not start again, because ResourceQuota ${metadata.name} limits ${key} to ${hard}, and ${used} is used`;
  }
  return undefined;
}
