import { KNOWN_DIFFERENCES } from '../differential/api/known.ts';
import { code, page, table } from './markdown.ts';

export const apiDifferencesPage = (): string =>
  page('API differences', 'tools/differential/api/known.ts', [
    'A [differential test](../../CONTRIBUTING.md#compare-the-api-with-upstream) sends the same generated requests to Perdure and to kube-apiserver v1.36.3, without controllers. It compares the responses and the stored objects.',
    '## Known differences',
    table(
      ['ID', 'Request', 'Upstream', 'Perdure'],
      KNOWN_DIFFERENCES.map(({ id, request, upstream, perdure }) => [code(id), request, upstream, perdure]),
    ),
    'The list is not complete: a fresh run of 100,000 requests finds about 15 more that differ in status code or effect, all of them malformed or unusual so far. With seed 3263238497, another 1.1 % differed only in details of the response, `managedFields`, causes or warnings, and 3.9 % only in wording.',
    'Messages can differ in wording, most often where upstream prints one of its Go structs. An update of an object that an earlier release stored is not refused for an invalid value that it leaves unchanged.',
    '## Not compared',
    [
      '- Values that each server chooses: UIDs, resource versions, times, tokens, generated names, addresses and ports.',
      '- The order of errors and of `managedFields` entries, and the descriptions of table columns.',
      '- The status of CRDs and APIServices, which controllers inside the API server write.',
      '- The content of pages about the whole server, such as `/version` and `/healthz`.',
      '- Whether a list with a selector ends with an empty page.',
      '- ComponentStatus, `proxy` subresources, streams to nodes, and the effect of webhooks and admission policies.',
      '- Requests of other users than an administrator.',
    ].join('\n'),
  ]);
