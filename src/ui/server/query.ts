import { isSubjectKind } from '../../operations/base/subject.ts';
import type { ViewName, ViewQuery } from '../../operations/index.ts';

/** A request that cannot be served. The message is shown to the user. */
export class RequestError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const OF_SET = ['namespace', 'name'];
const REQUIRED: Readonly<Record<ViewName, readonly string[]>> = {
  sets: [],
  timeline: OF_SET,
  members: OF_SET,
  member: [...OF_SET, 'member'],
  rollout: OF_SET,
  topology: [],
  why: ['kind', 'name'],
  checks: [],
  backups: [],
  frame: [],
};

/**
 * Returns the object name in the query parameter `key`, if any. The name will become part of a Kubernetes API path, so
 * an invalid name throws RequestError.
 */
export function nameIn(parameters: URLSearchParams, key: string): string | undefined {
  const name = parameters.get(key) || undefined;
  if (name === undefined || /^[a-z0-9][-a-z0-9.]{0,252}$/i.test(name)) return name;
  throw new RequestError(400, `The ${key} in this address is not a Kubernetes name.`);
}

const LATEST_MS = 8e12;

export function viewQueryOf(parameters: URLSearchParams): ViewQuery {
  const view = parameters.get('view') ?? '';
  if (!Object.hasOwn(REQUIRED, view)) throw new RequestError(400, 'There is no such view.');
  const missing = REQUIRED[view as ViewName].find((key) => !parameters.get(key));
  if (missing !== undefined) throw new RequestError(400, `This view needs a ${missing}.`);
  const kind = parameters.get('kind') ?? undefined;
  if (kind !== undefined && !isSubjectKind(kind)) throw new RequestError(400, 'This kind cannot be explained.');
  const number = (key: string): number | undefined => {
    if (!parameters.get(key)) return undefined;
    const value = Number(parameters.get(key));
    if (value >= 0 && value < LATEST_MS) return value;
    throw new RequestError(400, `The ${key} in this address is not a valid number.`);
  };
  const query = {
    view,
    kind,
    ...Object.fromEntries(['name', 'member', 'container', 'node'].map((key) => [key, nameIn(parameters, key)])),
    ...Object.fromEntries(['page', 'lastMs', 'fromMs', 'toMs'].map((key) => [key, number(key)])),
    namespace: nameIn(parameters, 'namespace') ?? (view === 'why' ? '' : undefined),
    zone: parameters.get('zone') ?? undefined,
    search: parameters.get('search') ?? undefined,
    previous: parameters.get('previous') === 'true',
  };
  return query as ViewQuery;
}
