// Judges how well a member serves its clients. These findings inform: none may hold a restart.
import { rfc3339 } from '../../base/time.ts';
import type { MemberFacts, Notice } from '../base/member-facts.ts';
import type { Report } from '../databases/driver.ts';
import { DATABASES } from '../databases/index.ts';
import type { Service, Slots, Symptoms, Validity } from '../databases/service.ts';
import { clients } from './reasons.ts';

const NEARLY_FULL = 0.9;
const EXPIRES_SOON_MS = 7 * 86_400_000;
/** A short-lived certificate is always within days of its end, and is overdue only in this last share of its life. */
const LAST_SHARE = 0.1;
/** The default of vacuum_failsafe_age, at which PostgreSQL treats wraparound as an emergency. */
const FAILSAFE_AGE = 1_600_000_000;

export const symptomsOf = (profileName: string): Symptoms | undefined =>
  DATABASES.find(({ profile, variants = [] }) => [profile, ...variants].some((each) => each?.name === profileName))
    ?.symptoms;

function ofSlots(member: string, { scope, used, limit, setting }: Slots): readonly Notice[] {
  if (used < limit)
    return !scope && used >= limit * NEARLY_FULL
      ? [{ severity: 'risk', why: clients.ConnectionsLow({ member, used, limit, setting }) }]
      : [];
  return scope
    ? [{ severity: 'warning', why: clients.ConnectionLimitReached({ member, scope, limit, setting }) }]
    : [{ severity: 'blocking', why: clients.ConnectionsExhausted({ member, limit, setting }) }];
}

function ofCertificate(member: string, { from, until }: Validity, now: number): readonly Notice[] {
  const margin = from === undefined ? EXPIRES_SOON_MS : Math.min(EXPIRES_SOON_MS, (until - from) * LAST_SHARE);
  if (!(until - now < margin)) return [];
  const params = { member, time: rfc3339(until) };
  if (until <= now) return [{ severity: 'warning', why: clients.CertificateExpired(params) }];
  return [{ severity: from === undefined ? 'risk' : 'warning', why: clients.CertificateExpiring(params) }];
}

function ofLogin(member: string, error: string, symptoms: Symptoms | undefined): readonly Notice[] {
  if (symptoms === undefined) return [];
  const { login, connectionLimit: setting } = symptoms;
  if (login.full?.test(error))
    return [{ severity: 'blocking', why: clients.ConnectionsExhausted({ member, setting }) }];
  if (login.busy?.test(error)) return [{ severity: 'blocking', why: clients.ScriptBlocksClients({ member }) }];
  return /certificate has expired/.test(error)
    ? [{ severity: 'warning', why: clients.CertificateExpired({ member }) }]
    : [];
}

function ofService(member: string, service: Service, now: number): readonly Notice[] {
  const { connections = [], lockWait, certificate, oldest, collationMismatch } = service;
  const notices = connections.flatMap((slots) => ofSlots(member, slots));
  if (lockWait) notices.push({ severity: 'warning', why: clients.LockWaits({ member, ...lockWait }) });
  if (certificate) notices.push(...ofCertificate(member, certificate, now));
  if (oldest && oldest.age >= FAILSAFE_AGE)
    notices.push({ severity: 'warning', why: clients.TransactionIdsLow({ member, database: oldest.name }) });
  if (collationMismatch)
    notices.push({ severity: 'warning', why: clients.CollationMismatch({ member, database: collationMismatch }) });
  return notices;
}

/** Adds what clients meet to a report's notices, and records which parts of that could be read. */
export function serviceFacts(
  member: string,
  { service, silent, notices = [] }: Report,
  profileName: string,
  now: number,
): Pick<MemberFacts, 'notices' | 'checked'> {
  const error = silent ?? service?.loginError;
  const found = [
    ...(error === undefined ? [] : ofLogin(member, error, symptomsOf(profileName))),
    ...ofService(member, service ?? {}, now),
  ];
  const checked = service && {
    connections: service.connections !== undefined,
    'lock waits': service.lockWait !== undefined,
    certificates: service.certificate !== undefined,
  };
  return { ...(found.length > 0 && { notices: [...notices, ...found] }), ...(checked && { checked }) };
}
