import { clientScript, lineExchange, numbersIn } from './shared.ts';
import type { Workload } from './workload.ts';

const PORT = 8080;
const PREFIX = 'perdure-drill:';

const WRITER = `const base = process.argv[1];
async function outcomeOf(word) {
  if (word === 'hello') return (await (await fetch(base + '/status')).json()).role === 'leader' ? ['ok'] : ['refused', 'not the leader'];
  const response = await fetch(base + '/entries', { method: 'POST', body: '${PREFIX}' + word, redirect: 'manual' });
  return [{ 201: 'ok', 307: 'refused', 503: 'refused' }[response.status] ?? 'unknown', (await response.text()).trim()];
}
require('readline').createInterface({ input: process.stdin }).on('line', async (word) => {
  const [outcome, text = ''] = await outcomeOf(word).catch((error) => ['unknown', error.cause?.message ?? error.message]);
  console.log(outcome, word, text);
});`;

export const ledgerStore: Workload = {
  singleLeader: true,
  writesPerSecond: 40,
  rules: [],
  prepare: async (session) => ({ port: session.connection.port ?? PORT, env: {} }),
  client: (endpoint) => ({
    kind: 'dialog',
    command: clientScript('node -e "$1" "http://$PERDURE_HOST:$PERDURE_PORT" 2>&1', endpoint, WRITER),
    hello: lineExchange('hello'),
    write: lineExchange,
  }),
  async read(session, member, { port }) {
    const entries: string[] = [];
    for (;;) {
      const page = (await session.http(member, port, `entries?from=${entries.length + 1}`)) as { entries: string[] };
      if (page.entries.length === 0)
        return numbersIn(entries.filter((entry) => entry.startsWith(PREFIX)).join('\n'), PREFIX);
      entries.push(...page.entries);
    }
  },
  settings: async () => ({}),
};
