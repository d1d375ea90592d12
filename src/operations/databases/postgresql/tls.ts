import { readBytes, type TlsDriver } from '../tls-driver.ts';
import { psql } from './login.ts';

/** https://www.postgresql.org/docs/current/protocol-flow.html#PROTOCOL-FLOW-SSL */
const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f]);

/** A reload applies every file, so it must not be the one that puts somebody's staged edit into effect. */
const RELOAD = `do $block$ declare edited text; begin
  select f into edited from (select sourcefile from pg_file_settings union select 'postgresql.auto.conf'
    union select current_setting('hba_file') union select current_setting('ident_file')) files (f)
    where (pg_stat_file(f, true)).modification > pg_conf_load_time();
  if found then raise '% was edited since the last reload, which would apply that too. Reload the server yourself', edited; end if;
end $block$;
select to_json(pg_reload_conf())`;

export const TLS: TlsDriver = {
  port: 5432,
  async negotiate(socket) {
    socket.write(SSL_REQUEST);
    if ((await readBytes(socket, 1)).toString() !== 'S') throw new Error('the server does not offer TLS');
  },
  stagedEdit: /was edited since the last reload/,
  reload: (session, member) => session.exec(member, psql(RELOAD)),
};
