import type { Reason } from '../../base/reason.ts';
import { tlsDriverOf } from '../../members/certificates/read.ts';
import type { DatabaseClient } from '../database-client.ts';
import type { Queried } from '../next-start.ts';
import { certificates } from '../reasons.ts';

/** A reload that is refused because it would apply a staged edit must not become a restart, which applies it too. */
export async function whyEditIsStaged(
  database: DatabaseClient,
  found: Queried,
  member: string,
): Promise<Reason | null> {
  const { stagedEdit } = tlsDriverOf(found.snapshot.profile?.name ?? '') ?? {};
  const error = stagedEdit && (await database.reloadCertificate(found, member));
  return error && stagedEdit.test(error) ? certificates.CertificateReloadFailed({ member, error }) : null;
}
