// Logs in with SCRAM, as RFC 5802 and RFC 7677 define it.
import { createHash, createHmac, pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import { systemRandom, uuid } from '../../../../base/random.ts';
import type { Connection } from './connection.ts';

interface Step {
  readonly conversationId: unknown;
  readonly done: boolean;
  readonly payload: { readonly $binary: { readonly base64: string } };
}

/** MongoDB's default is 15,000. A server must not be able to keep Perdure busy. */
const MAX_ITERATIONS = 5_000_000;

const payloadOf = (text: string) => ({ $binary: { base64: Buffer.from(text).toString('base64'), subType: '00' } });
const textIn = ({ payload }: Step): string => Buffer.from(payload.$binary.base64, 'base64').toString();
const attribute = (text: string, name: string): string => new RegExp(`(?:^|,)${name}=([^,]*)`).exec(text)?.[1] ?? '';

/** The mapping of SASLprep. The server has refused a password with a prohibited character when it was set. */
const prepared = (password: string): string =>
  password
    .replace(/\p{Zs}/gu, ' ')
    .replace(/\p{Default_Ignorable_Code_Point}/gu, '')
    .normalize('NFKC');

/** @throws ServerError if the server rejects the login */
export async function logIn(connection: Connection, database: string, user: string, password: string): Promise<void> {
  const { saslSupportedMechs: offered } = await connection.ask<{ readonly saslSupportedMechs?: readonly string[] }>(
    'admin',
    { hello: 1, saslSupportedMechs: `${database}.${user}` },
  );
  const isOld = offered?.includes('SCRAM-SHA-256') === false;
  const algorithm = isOld ? 'sha1' : 'sha256';
  const secret = isOld ? createHash('md5').update(`${user}:mongo:${password}`).digest('hex') : prepared(password);
  const hash = (data: Buffer): Buffer => createHash(algorithm).update(data).digest();
  const hmac = (key: Buffer, text: string): Buffer => createHmac(algorithm, key).update(text).digest();

  const nonce = uuid(systemRandom);
  const first = `n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}`;
  const started = await connection.ask<Step>(database, {
    saslStart: 1,
    mechanism: isOld ? 'SCRAM-SHA-1' : 'SCRAM-SHA-256',
    payload: payloadOf(`n,,${first}`),
    options: { skipEmptyExchange: true },
  });
  const challenge = textIn(started);
  const iterations = Number(attribute(challenge, 'i'));
  const isSound = attribute(challenge, 'r').startsWith(nonce) && iterations >= 4096 && iterations <= MAX_ITERATIONS;
  if (!isSound) throw new Error('the server sent an invalid challenge');

  const salt = Buffer.from(attribute(challenge, 's'), 'base64');
  const salted = await promisify(pbkdf2)(secret, salt, iterations, hash(salt).length, algorithm);
  const last = `c=biws,r=${attribute(challenge, 'r')}`;
  const exchange = [first, challenge, last].join();
  const clientKey = hmac(salted, 'Client Key');
  const proof = Buffer.from(hmac(hash(clientKey), exchange).map((byte, at) => byte ^ clientKey[at]!));
  const finished = await connection.ask<Step>(database, {
    saslContinue: 1,
    conversationId: started.conversationId,
    payload: payloadOf(`${last},p=${proof.toString('base64')}`),
  });
  const signature = hmac(hmac(salted, 'Server Key'), exchange).toString('base64');
  if (!finished.done || attribute(textIn(finished), 'v') !== signature)
    throw new Error('the server does not know the password');
}
