import type { BootstrapObject } from './objects.ts';

const NAME = 'extension-apiserver-authentication';
const at = { namespace: 'kube-system', version: 'v1' };

/** The requestheader authentication settings: which client may act as a front proxy, and which headers carry the user's identity. */
const passedOn = (authority: string): Record<string, string> => ({
  'requestheader-client-ca-file': authority,
  'requestheader-allowed-names': '["front-proxy-client"]',
  'requestheader-username-headers': '["X-Remote-User"]',
  'requestheader-uid-headers': '["X-Remote-Uid"]',
  'requestheader-group-headers': '["X-Remote-Group"]',
  'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]',
});

/**
 * Returns the ConfigMap that publishes this server's client CA (PEM) to extension API servers and webhooks. Also
 * returns the Role that grants read access to the ConfigMap.
 */
export function clientTrust(authority: string, proxyAuthority?: string): BootstrapObject[] {
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: NAME },
    data: { 'client-ca-file': authority, ...(proxyAuthority === undefined ? {} : passedOn(proxyAuthority)) },
  };
  const role = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'Role',
    metadata: { name: `${NAME}-reader` },
    rules: [{ apiGroups: [''], resources: ['configmaps'], resourceNames: [NAME], verbs: ['get', 'list', 'watch'] }],
  };
  return [
    { ...at, group: '', resource: 'configmaps', object: configMap, current: true },
    { ...at, group: 'rbac.authorization.k8s.io', resource: 'roles', object: role },
  ];
}
