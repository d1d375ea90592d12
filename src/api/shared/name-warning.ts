import { dns1123Label } from '../../base/names.ts';
import type { KubeObject } from '../../schema/object.ts';

/**
 * Returns a warning if the object's name is not a DNS label, and so is not a valid pod hostname. `where` completes the
 * phrase "this is used in …" in the warning.
 */
export function nameWarnings(object: KubeObject, where = 'Pod names and hostnames'): readonly string[] {
  const messages = dns1123Label(object.metadata.name ?? '');
  if (messages.length === 0) return [];
  return [
    `metadata.name: this is used in ${where}, which can result in surprising behavior; a DNS label is recommended: [${messages.join(' ')}]`,
  ];
}
