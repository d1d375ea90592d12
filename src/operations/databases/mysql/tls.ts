import { shell } from '../shell/script.ts';
import { readBytes, type TlsDriver } from '../tls-driver.ts';
import { type Flavor, loginTo } from './client.ts';

const PROTOCOL_VERSION = 10;
const CLIENT_SSL = 0x800;
/** CLIENT_LONG_PASSWORD, CLIENT_PROTOCOL_41 and CLIENT_SECURE_CONNECTION. */
const CAPABILITIES = 0x1 | 0x200 | 0x8000;
const UTF8MB4 = 45;

/** https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_connection_phase.html */
const negotiate: TlsDriver['negotiate'] = async (socket) => {
  const greeting = await readBytes(socket, (await readBytes(socket, 4)).readUIntLE(0, 3));
  // The capabilities follow the version, the connection ID, eight bytes of the nonce, and a filler.
  const offset = greeting.indexOf(0) + 1 + 4 + 8 + 1;
  if (greeting[0] !== PROTOCOL_VERSION || (greeting.readUInt16LE(offset) & CLIENT_SSL) === 0)
    throw new Error('the server does not offer TLS');
  const request = Buffer.alloc(4 + 32);
  request.set([32, 0, 0, 1]);
  request.writeUInt32LE(CAPABILITIES | CLIENT_SSL, 4);
  request.writeUInt32LE(2 ** 24, 8);
  request[12] = UTF8MB4;
  socket.write(request);
};

/** Neither statement is logged, so a replica gets no transaction of its own. */
const RELOAD: Readonly<Record<Flavor, string>> = {
  mysql: 'ALTER INSTANCE RELOAD TLS',
  mariadb: 'FLUSH NO_WRITE_TO_BINLOG SSL',
};

export const tlsOf = (flavor: Flavor): TlsDriver => ({
  port: 3306,
  negotiate,
  reload: (session, member) => session.exec(member, shell([...loginTo(flavor), 'sql -e "$1"'], RELOAD[flavor])),
});
