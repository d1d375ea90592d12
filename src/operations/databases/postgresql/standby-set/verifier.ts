// The form in which PostgreSQL stores a SCRAM-SHA-256 password (RFC 5803).
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import type { Random } from '../../../../base/random.ts';
import type { ReplicationLogin } from '../../standby-set-driver.ts';

const ITERATIONS = 4096;
const FORM = /^SCRAM-SHA-256\$\d+:[\w+/=]+\$[\w+/=]+:[\w+/=]+$/;

export function newLogin(random: Random): ReplicationLogin {
  const password = Buffer.from(random.bytes(24)).toString('hex');
  const salt = Buffer.from(random.bytes(16));
  const salted = pbkdf2Sync(password, salt, ITERATIONS, 32, 'sha256');
  const keyFor = (purpose: string): Buffer => createHmac('sha256', salted).update(purpose).digest();
  const storedKey = createHash('sha256').update(keyFor('Client Key')).digest('base64');
  const serverKey = keyFor('Server Key').toString('base64');
  return { password, verifier: `SCRAM-SHA-256$${ITERATIONS}:${salt.toString('base64')}$${storedKey}:${serverKey}` };
}

/** A verifier is read from an annotation, and goes into SQL. */
export function checked(verifier: string): string {
  if (!FORM.test(verifier)) throw new Error("the verifier of the standbys' password is malformed");
  return verifier;
}
