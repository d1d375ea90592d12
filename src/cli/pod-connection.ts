import { existsSync, readFileSync } from 'node:fs';
import { systemClock } from '../base/clock.ts';
import type { Connection } from '../client/kubeconfig.ts';
import { tokenOfFile } from '../client/token.ts';

/** What every pod finds (kubernetes.io: accessing the API from a pod). */
const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/** How a program in a pod reaches the cluster it runs in; null elsewhere. */
export function connectionOfPod(): Connection | null {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = process.env;
  if (host === undefined || !existsSync(`${ACCOUNT}/token`)) return null;
  const read = (name: string): string => readFileSync(`${ACCOUNT}/${name}`, 'utf8').trim();
  const server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
  const token = read('token');
  return {
    ...{ server, certificateAuthority: read('ca.crt'), token },
    currentToken: tokenOfFile(systemClock, token, () => read('token')),
    namespace: read('namespace'),
  };
}
