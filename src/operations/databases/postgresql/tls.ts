import { readBytes, type TlsDriver } from '../tls-driver.ts';
import { psql } from './login.ts';

/** https://www.postgresql.org/docs/current/protocol-flow.html#PROTOCOL-FLOW-SSL */
const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f]);

export const TLS: TlsDriver = {
  port: 5432,
  async negotiate(socket) {
    socket.write(SSL_REQUEST);
    if ((await readBytes(socket, 1)).toString() !== 'S') throw new Error('the server does not offer TLS');
  },
  reload: (session, member) => session.exec(member, psql('select to_json(pg_reload_conf())')),
};
