// The drill's workload for RabbitMQ. Its client is an Erlang script, because RabbitMQ has no command-line client for
// AMQP, but every server has Erlang and the amqp_client library.
import type { Peer, Session } from '../../operations/databases/driver.ts';
import { shell } from '../../operations/databases/shell/script.ts';
import SCRIPT from './rabbitmq.erl?raw' with { type: 'text' };
import { clientScript, lineExchange, numbersIn, runClient, SLOW, variablesIn } from './shared.ts';
import type { Login, Workload } from './workload.ts';

const [USER, PASSWORD] = ['perdure-drill', 'Throwaway-cluster-1'];

const PREPARE = `rabbitmqctl add_user ${USER} ${PASSWORD} >/dev/null 2>&1
rabbitmqctl set_permissions ${USER} '.*' '.*' '.*' >&2 &&
rabbitmqctl eval 'io:format("~n@ERL_LIBS=~s~n@port=~w~n", [filename:dirname(code:lib_dir(amqp_client)),
  hd([element(6, L) || L <- rabbit_networking:node_listeners(node()), element(3, L) == amqp])]).'`;

const ERL = `ERL_FLAGS='' ERL_CRASH_DUMP_SECONDS=0 erl -noshell +S 1:1 +SDcpu 1:1 +SDio 1 +sbwt none +sbwtdcpu none +sbwtdio none -kernel logger_level none -eval "$1" -extra "$2"`;

const run = (session: Session, member: Peer, login: Login, part: string) =>
  runClient(session, member, login, ERL, SCRIPT, part);

export const rabbitmq: Workload = {
  // Any member can acknowledge a write, because it forwards the message to the queue's leader.
  singleLeader: false,
  writesPerSecond: 12,
  startMs: 10_000,
  rules: [],
  async prepare(session, member) {
    const { port, ...env } = variablesIn(await session.exec(member, shell([PREPARE]), SLOW));
    const login = { port: Number(port), env: { ...env, PERDURE_LOGIN: `${USER}:${PASSWORD}` } };
    await run(session, member, login, 'prepare');
    return login;
  },
  client: (endpoint) => ({
    kind: 'dialog',
    command: clientScript(ERL, endpoint, SCRIPT, 'serve'),
    hello: lineExchange('hello'),
    write: lineExchange,
  }),
  read: async (session, member, login) => numbersIn(await run(session, member, login, 'read')),
  settings: async () => ({}),
};
