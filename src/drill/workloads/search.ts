// The drill's workloads for Elasticsearch and OpenSearch.
import { sender } from '../../operations/databases/elasticsearch/client.ts';
import REQUEST from '../../operations/databases/elasticsearch/request.sh?raw' with { type: 'text' };
import { CREDENTIALS, shell } from '../../operations/databases/shell/script.ts';
import CLIENT from './search.sh?raw' with { type: 'text' };
import { clientScript, isOneOf, lineExchange, printVariables, SLOW, variablesIn } from './shared.ts';
import type { Settings, Workload } from './workload.ts';

const INDEX = 'perdure-drill';
const MAX_DOCUMENTS = 1_000_000;

interface Shards {
  readonly _shards: { readonly failed: number };
}
interface Found extends Shards {
  readonly timed_out: boolean;
  readonly hits?: { readonly hits?: readonly { readonly _source: { readonly value: number } }[] };
}

const unless =
  <T>(type: string, value: T) =>
  (error: Error): T => {
    if (error.message.includes(type)) return value;
    throw error;
  };

function workload(user: string): Workload {
  const send = (session: Parameters<typeof sender>[0]) => sender(session, user);
  return {
    // Any member can acknowledge a write, because it forwards the write to the primary shard.
    singleLeader: false,
    writesPerSecond: 10,
    startMs: 5000,
    rules: [
      {
        setting: 'index.translog.durability',
        risk: 'crash',
        isUnsafe: isOneOf('async'),
        fix: 'set it to request in the index templates',
      },
      {
        setting: 'index.number_of_replicas',
        risk: 'failover',
        isUnsafe: isOneOf('0'),
        fix: 'set it to at least 1 in the index templates',
      },
    ],
    async prepare(session, member) {
      const settings = { 'index.max_result_window': MAX_DOCUMENTS };
      await send(session)(member, 'PUT', [INDEX], { settings }).catch(unless('resource_already_exists', []));
      const [, nodes] = await send(session)(member, 'GET', [
        `_cluster/health/${INDEX}?wait_for_no_initializing_shards=true`,
        '_nodes/_local/http',
      ]);
      const port = /"bound_address":\["[^"]*:(\d+)"/.exec(JSON.stringify(nodes))?.[1];
      if (port === undefined) throw new Error('the node did not report its HTTP port');
      const script = [CREDENTIALS, REQUEST, printVariables('user', 'secret', 'PERDURE_TLS_CERT', 'PERDURE_TLS_KEY')];
      const output = await session.exec(
        member,
        shell(script, user, port, '', member.pod.status.podIP ?? '', 'GET', '', ''),
        SLOW,
      );
      return { port: Number(port), env: variablesIn(output) };
    },
    client: (endpoint) => ({
      kind: 'dialog',
      command: clientScript(CLIENT, endpoint, INDEX),
      hello: lineExchange('hello'),
      write: lineExchange,
    }),
    async read(session, member) {
      const query = `size=${MAX_DOCUMENTS}&preference=_local&filter_path=timed_out,_shards,hits.hits._source`;
      const paths = [`${INDEX}/_refresh`, `${INDEX}/_search?${query}`];
      const responses = await send(session)(member, 'POST', paths).catch(unless('index_not_found', null));
      if (responses === null) return [];
      const [refreshed, found] = responses as [Shards, Found];
      if (refreshed._shards.failed + found._shards.failed > 0 || found.timed_out)
        throw new Error('not every shard answered');
      return (found.hits?.hits ?? []).map((hit) => hit._source.value);
    },
    async settings(session, member) {
      const path = `${INDEX}/_settings?flat_settings=true&include_defaults=true&ignore_unavailable=true`;
      const [indices] = (await send(session)(member, 'GET', [path])) as [Record<string, Record<string, Settings>>];
      return { ...indices[INDEX]?.defaults, ...indices[INDEX]?.settings };
    },
  };
}

export const elasticsearch = workload('elastic');
export const opensearch = workload('admin');
