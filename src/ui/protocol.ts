// The messages between the `perdure ui` server and its web page. The types of the views that they carry are defined in
// `perdure/operations`.
import { deepEqual, getOwn, isRecord, type JsonRecord, setOwn } from '../base/json.ts';
import type { ViewName, ViewResult } from '../operations/index.ts';
import type { HtmlReport } from '../report/model.ts';

export interface ClusterName {
  readonly context: string;
  readonly server: string;
  /** The options that point a perdure command at the cluster, with a leading space. */
  readonly reach: string;
  readonly kubectl: string;
}

/**
 * The current state of a view. `GET /api/view` streams it as merge patches, one per line. The page starts from `{}` and
 * applies each patch to get the next frame. An empty patch is a heartbeat.
 */
export interface Frame<Name extends ViewName = ViewName> extends ViewResult<Name> {
  readonly cluster: ClusterName;
}

export const HEARTBEAT_MS = 5000;

/** The response to `GET /api/what-if`. */
export interface WhatIfResult {
  readonly command: string;
  /** If the namespace has DataPolicies, the second report shows the same scenario without them. */
  readonly reports: readonly HtmlReport[];
}

/**
 * Returns the JSON merge patch (RFC 7386) that turns `before` into `after`. A changed array is sent whole. A null
 * inside an array is an ordinary value, not a deletion.
 */
export function patchBetween(before: JsonRecord, after: JsonRecord): JsonRecord {
  const patch: JsonRecord = {};
  for (const key of Object.keys(before)) if (getOwn(after, key) == null) setOwn(patch, key, null);
  for (const [key, value] of Object.entries(after)) {
    const old = getOwn(before, key);
    if (value !== null && !deepEqual(old, value))
      setOwn(patch, key, isRecord(old) && isRecord(value) ? patchBetween(old, value) : value);
  }
  return patch;
}

export function patched(before: JsonRecord, patch: JsonRecord): JsonRecord {
  const after = { ...before };
  for (const [key, value] of Object.entries(patch)) {
    const old = getOwn(before, key);
    if (value === null) delete after[key];
    else setOwn(after, key, isRecord(old) && isRecord(value) ? patched(old, value) : value);
  }
  return after;
}
