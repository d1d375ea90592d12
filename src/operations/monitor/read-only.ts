import type { Client, Target } from '../../client/client.ts';
import { type Context, OperationError } from '../base/context.ts';

type FullClient = Context['client'];

const refuse = (what: string): Promise<never> => Promise.reject(new OperationError(`the monitor does not ${what}`));
const write = (): Promise<never> => refuse('write to the cluster');
const isSecret = ({ group, resource }: Target): boolean => group === '' && resource === 'secrets';

/**
 * Wraps a client so that it changes no object and reads no Secret. Exec and pod proxy requests are refused unless
 * `mayQuery` allows the pod. For an allowed pod, even POST requests pass, because some read-only database queries use
 * POST.
 */
export function readOnly(
  client: FullClient,
  mayQuery: (namespace: string, pod: string) => boolean = () => false,
): FullClient {
  const isPodProxy = ({ resource }: Target, subresource = ''): boolean =>
    resource === 'pods' && subresource.startsWith('proxy');
  const intoPod = <T>(namespace: string | undefined, name: string, request: () => Promise<T>): Promise<T> =>
    mayQuery(namespace ?? '', name.replace(/:\d+$/, '')) ? request() : refuse(`query pod ${name}`);
  const watch: Client['watch'] = (target, options, handlers) => {
    if (isSecret(target)) throw new OperationError('the monitor does not read Secrets');
    return client.watch(target, options, handlers);
  };
  return {
    get: (target, name, subresource) => {
      if (isSecret(target)) return refuse('read Secrets');
      return isPodProxy(target, subresource)
        ? intoPod(target.namespace, name, () => client.get(target, name, subresource))
        : client.get(target, name, subresource);
    },
    list: (target, options) => (isSecret(target) ? refuse('read Secrets') : client.list(target, options)),
    watch,
    createSub: (target, name, subresource, body) =>
      isPodProxy(target, subresource)
        ? intoPod(target.namespace, name, () => client.createSub(target, name, subresource, body))
        : write(),
    exec: (request, streams) => intoPod(request.namespace, request.pod, () => client.exec(request, streams)),
    ...(client.logs && { logs: client.logs.bind(client) }),
    create: write,
    update: write,
    patch: write,
    delete: write,
  };
}
