// What the `errors` of a member's status mean. https://etcd.io/docs/v3.5/op-guide/data_corruption/
import { unless, type Writes } from '../../base/member-facts.ts';
import type { Report } from '../driver.ts';
import { ETCD_REASONS as WHY } from './reasons.ts';

/**
 * Whether a CORRUPT alarm applies to the member with this ID. An alarm without a member ID applies to every member,
 * because etcd could not tell which one is corrupt.
 */
export const isCorrupt = (id: string, errors: readonly string[]): boolean =>
  errors.some((error) => error.includes('CORRUPT') && (/memberID: ?([1-9]\d*)/.exec(error)?.[1] ?? id) === id);

/** Reports writes as refused if there is an alarm. An alarm on any member stops writes in the whole cluster. */
export function writesOf(errors: readonly string[]): Writes {
  const alarm = /NOSPACE|CORRUPT/.exec(errors.join())?.[0];
  return { refusal: alarm === undefined ? null : WHY.EtcdAlarm({ alarm }) };
}

export interface GatewayStatus {
  readonly header?: { readonly member_id?: string };
  readonly leader?: string;
  readonly errors?: readonly string[];
}

/** Derives facts from the status that etcd's JSON gateway returns, which omits empty fields. */
export function alarmsOf(member: string, status: GatewayStatus): Report {
  const { header: { member_id: id } = {}, leader, errors = [] } = status;
  if (id === undefined) return {};
  const why = isCorrupt(id, errors)
    ? WHY.EtcdCorrupt({ member })
    : leader === undefined
      ? WHY.EtcdNoLeader({ member })
      : null;
  return { writes: leader === id ? writesOf(errors) : null, ...(why && { healthy: unless(why) }) };
}
