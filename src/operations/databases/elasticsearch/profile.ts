import type { Session } from '../driver.ts';
import type { DataProfile } from '../profile.ts';
import { actionsWith } from './actions.ts';
import { searchBackup } from './backup/index.ts';
import { sender } from './client.ts';
import { observe } from './survey.ts';

/** Elasticsearch and OpenSearch share every API that this profile uses. `user` is the built-in administrator. */
function searchProfile(name: string, images: readonly string[], user: string): DataProfile {
  const senderFor = (session: Session) => sender(session, user);
  return {
    ...{ name, images, unit: 'operations', votes: true, verdicts: true, observe: [] },
    driver: { observe: (session) => observe(session, senderFor(session)), actions: actionsWith(senderFor) },
    reports: ['identity', 'writes', 'soleCopies'],
    clusterBackup: searchBackup(user),
    timeoutSeconds: 10,
  };
}

export const elasticsearch = searchProfile('elasticsearch', ['elasticsearch', 'elasticsearch-oss'], 'elastic');
export const opensearch = searchProfile('opensearch', ['opensearch'], 'admin');
