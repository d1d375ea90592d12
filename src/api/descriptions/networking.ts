import type { Texts } from './texts.ts';

const PORTS = 'Only these ports. Empty: all.';

export const NETWORKING: Texts = {
  prefix: 'io.k8s.api.networking.v1',
  texts: {
    Ingress: {
      '': 'Routes external HTTP traffic to Services. Requires an ingress controller, which Perdure does not include.',
      spec: 'Routing rules.',
      status: 'Where it can be reached.',
    },
    IngressSpec: {
      ingressClassName: 'Class, and so the controller. Default: the default class.',
      defaultBackend: 'Backend for requests that match no rule.',
      tls: 'Certificates.',
      rules: 'Rules by host and path.',
    },
    IngressBackend: {
      service: 'A Service.',
      resource: 'Another object that the controller supports, instead of a Service.',
    },
    IngressServiceBackend: { name: 'Name of the Service.', port: 'Its port.' },
    ServiceBackendPort: { name: 'Name of the port.', number: 'Port number, instead of the name.' },
    IngressTLS: { hosts: 'Hosts the certificate is for.', secretName: 'Secret with tls.crt and tls.key.' },
    IngressRule: { host: 'Host name, also `*.example.com`. Empty: all.', http: 'Rules by path.' },
    HTTPIngressRuleValue: { paths: 'The paths.' },
    HTTPIngressPath: {
      path: 'The path, beginning with `/`.',
      pathType: '`Exact`, `Prefix` (by path segment), or `ImplementationSpecific`.',
      backend: 'Backend that receives the traffic.',
    },
    IngressStatus: { loadBalancer: 'Its addresses.' },
    IngressLoadBalancerStatus: { ingress: 'The addresses.' },
    IngressLoadBalancerIngress: {
      ip: 'Address.',
      hostname: 'Host name, as an alternative to ip.',
      ports: 'State of the ports.',
    },
    IngressPortStatus: { port: 'The port.', protocol: 'Its protocol.', error: 'Error on this port, if any.' },
    IngressClass: {
      '': 'A controller for Ingresses. The annotation ingressclass.kubernetes.io/is-default-class makes it the default.',
      spec: 'The controller and its parameters.',
    },
    IngressClassSpec: {
      controller: 'Name of the controller. Cannot be changed.',
      parameters: 'Parameters of the controller.',
    },
    IngressClassParametersReference: {
      apiGroup: 'Group of the object; omitted for the core group.',
      kind: 'Kind of the referenced object.',
      name: 'Name of the referenced object.',
      scope: '`Cluster` (default) or `Namespace`.',
      namespace: 'Namespace of the referenced object.',
    },
    IPAddress: {
      '': 'An address that is in use; its name is the address. Written by the server.',
      spec: 'The owner of the address.',
    },
    IPAddressSpec: { parentRef: 'The object that uses it.' },
    ParentReference: {
      group: 'Group of the referenced object.',
      resource: 'Resource of the referenced object.',
      namespace: 'Namespace of the referenced object.',
      name: 'Name of the referenced object.',
    },
    ServiceCIDR: {
      '': 'An IP range from which Service addresses are allocated.',
      spec: 'The range.',
      status: 'Whether it is used.',
    },
    ServiceCIDRSpec: { cidrs: 'The range, one per IP family. Cannot be changed.' },
    ServiceCIDRStatus: { conditions: 'Ready.' },
    NetworkPolicy: {
      '': 'Specifies the traffic allowed for pods. Once a policy selects a pod, traffic that no policy allows is denied. Perdure enforces it in the namespace network mode on hosts with nftables; see the Node condition NetworkPolicyEnforced.',
      spec: 'The selected pods and the allowed traffic.',
    },
    NetworkPolicySpec: {
      podSelector: 'Pods that the policy applies to; `{}` for all in the namespace.',
      ingress: 'Allowed inbound traffic. Empty: none.',
      egress: 'Allowed outbound traffic. Empty: none.',
      policyTypes:
        '`Ingress`, `Egress`: the directions that the policy applies to. Default: Ingress, and Egress when there are egress rules.',
    },
    NetworkPolicyIngressRule: { ports: PORTS, from: 'Allowed sources. Empty: from everywhere.' },
    NetworkPolicyEgressRule: { ports: PORTS, to: 'Allowed destinations. Empty: everywhere.' },
    NetworkPolicyPort: {
      protocol: '`TCP` (default), `UDP` or `SCTP`.',
      port: 'Port by number or by name. If omitted: all.',
      endPort: 'Last port of the range.',
    },
    NetworkPolicyPeer: {
      podSelector: 'Selects pods in the same namespace, or in those that match namespaceSelector.',
      namespaceSelector: 'Namespaces; `{}` for all.',
      ipBlock: 'An IP range. Cannot be combined with the selectors.',
    },
    IPBlock: { cidr: 'A range of addresses.', except: 'Ranges within it that are excluded.' },
  },
};
