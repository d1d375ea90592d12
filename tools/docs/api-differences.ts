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
    'The list is not complete. In a run of 100,007 requests (seed 984888935), 115 more differed in status code, reason or effect, nearly all of them malformed or unusual requests. Another 1.0 % differed only in details of the response, `managedFields`, causes or warnings, and 4.1 % only in wording.',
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
