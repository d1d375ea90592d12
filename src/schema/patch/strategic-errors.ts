import { badRequest, StatusError } from '../status.ts';
import { rejected } from './json-patch.ts';

/** Failures of a strategic merge patch, with the codes upstream gives them (k8s.io/apiserver pkg/endpoints/handlers/patch.go). */
export function badPatchFormat(what: 'primitive list' | 'retainKeys' | 'setElementOrder list'): StatusError {
  return badRequest(`invalid patch format of ${what}`);
}

/**
 * The error for a patch to a list whose elements are lists. Strategic merge does not define how to merge such a list.
 */
export function listsOfLists(): StatusError {
  return rejected();
}

/**
 * The error for a strategic merge failure that has no more specific error. As in upstream, the Status has code 500 and
 * an empty `reason`.
 */
export function patchFailure(message: string): StatusError {
  return new StatusError(500, '', message);
}
