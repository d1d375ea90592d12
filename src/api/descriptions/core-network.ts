import type { Texts } from './texts.ts';

export const CORE_NETWORK: Texts = {
  prefix: 'io.k8s.api.core.v1',
  texts: {
    Service: {
      '': 'A stable name, and usually an IP address, for the pods that match a selector. With `clusterIP: None` (headless) the name resolves to the pod addresses; a StatefulSet needs a headless Service for the DNS names of its pods.',
      spec: 'Selector, ports and type of the Service.',
      status: 'External addresses of the Service.',
    },
    ServiceSpec: {
      ports: 'Ports of the Service; required unless it is headless.',
      selector:
        'Labels of the pods. Empty: nothing is selected, and endpoints are managed manually. Can be changed at any time.',
      clusterIP:
        'Address within the cluster. Allocated by the server; `None` makes the Service headless. Cannot be changed (it is released only when the type changes to ExternalName).',
      clusterIPs: 'All addresses, one per IP family; the first is clusterIP.',
      type: '`ClusterIP` (default): within the cluster. `NodePort`: a port of every node as well. `LoadBalancer`: an external address as well, if a load balancer controller assigns one. `ExternalName`: an alias in DNS.',
      externalIPs:
        'Additional IP addresses routed to this Service. A user with permission to set them can intercept traffic to any address.',
      sessionAffinity: '`None` (default) or `ClientIP`: the same client gets the same pod.',
      sessionAffinityConfig: 'Settings for ClientIP affinity.',
      loadBalancerIP: 'Requested address of the load balancer; deprecated.',
      loadBalancerSourceRanges: 'Client CIDRs allowed to use the load balancer. Default: all.',
      externalName: 'The name that an ExternalName is an alias for.',
      externalTrafficPolicy:
        'For external traffic: `Cluster` (default) to any pod, `Local` only to pods of the node it arrived at, which preserves the client IP.',
      internalTrafficPolicy:
        'For in-cluster traffic: `Cluster` (default) to any pod, `Local` only to pods of the same node.',
      healthCheckNodePort:
        'Port that tells load balancers whether the node has a pod; with externalTrafficPolicy Local.',
      publishNotReadyAddresses:
        'True: DNS and endpoints include pods that are not ready. Set it on the headless Service of a StatefulSet whose pods must discover each other to become ready. Default false.',
      ipFamilies: '`IPv4`, `IPv6` or both; the first cannot be changed.',
      ipFamilyPolicy: '`SingleStack` (default), `PreferDualStack` or `RequireDualStack`.',
      allocateLoadBalancerNodePorts: 'False: a LoadBalancer without node ports. Default true.',
      loadBalancerClass: 'Load balancer implementation to use. Can be set only when the type becomes LoadBalancer.',
      trafficDistribution:
        'A routing preference, not a guarantee: `PreferSameZone` (also `PreferClose`) or `PreferSameNode`. Default: no preference.',
    },
    ServicePort: {
      name: 'Name of the port; required when there are several. DNS has SRV records for named ports.',
      protocol: '`TCP` (default), `UDP` or `SCTP`.',
      appProtocol: 'Application protocol, such as `kubernetes.io/h2c`. A hint for implementations.',
      port: 'Port of the Service.',
      targetPort:
        'Port of the pods: a number, or the name of a container port, which may resolve to a different number in each pod. Default: port. A headless Service does not translate ports: its clients use the ports of the pods.',
      nodePort: 'Port of the nodes, 30000 to 32767; allocated if omitted.',
    },
    SessionAffinityConfig: { clientIP: 'Settings for ClientIP affinity.' },
    ClientIPConfig: {
      timeoutSeconds: 'Seconds of inactivity after which the affinity of a client expires; default 10800.',
    },
    ServiceStatus: { loadBalancer: 'Addresses of the load balancer.', conditions: 'Conditions set by controllers.' },
    LoadBalancerStatus: { ingress: 'The addresses.' },
    LoadBalancerIngress: {
      ip: 'Address.',
      hostname: 'Host name, as an alternative to ip.',
      ipMode: '`VIP` (default) or `Proxy`: whether in-cluster traffic may bypass the load balancer.',
      ports: 'State of each port.',
    },
    PortStatus: { port: 'The port.', protocol: 'Its protocol.', error: 'Error on this port, if any.' },
    Endpoints: {
      '': 'Addresses behind a Service, in the legacy format, deprecated since 1.33: use EndpointSlices.',
      subsets: 'Addresses with the same ports.',
    },
    EndpointSubset: {
      addresses: 'Ready addresses.',
      notReadyAddresses: 'Addresses that are not ready.',
      ports: 'Ports shared by all addresses.',
    },
    EndpointAddress: {
      ip: 'The address.',
      hostname: 'Host name of the pod, which gives it an individual DNS name.',
      nodeName: 'Its node.',
      targetRef: 'The pod.',
    },
    EndpointPort: {
      name: 'Name of the port in the Service.',
      port: 'The port of the pods.',
      protocol: '`TCP` (default), `UDP` or `SCTP`.',
      appProtocol: 'Application protocol.',
    },
    ObjectReference: {
      '': 'A reference to an object.',
      kind: 'Kind of the referenced object.',
      namespace: 'Namespace of the referenced object.',
      name: 'Name of the referenced object.',
      uid: 'UID of the object, which distinguishes it from a later object of the same name.',
      apiVersion: 'Group and version of the referenced object.',
      resourceVersion: 'Resource version that the reference refers to.',
      fieldPath: 'Part of the object, such as `spec.containers{db}`.',
    },
  },
};

export const DISCOVERY: Texts = {
  prefix: 'io.k8s.api.discovery.v1',
  texts: {
    EndpointSlice: {
      '': 'Some of the addresses behind a Service, up to 100 by default. All slices with the label kubernetes.io/service-name make up the Service. Written by the controller for Services with a selector.',
      addressType: '`IPv4`, `IPv6` or `FQDN`. Cannot be changed.',
      endpoints: 'The addresses, 1000 at most.',
      ports: 'Ports shared by all addresses; none where the Service has none.',
    },
    Endpoint: {
      addresses: 'Its addresses; only the first is used.',
      conditions: 'Whether the endpoint receives traffic.',
      hostname:
        'Host name of the pod, if its subdomain is the Service: then it has the DNS name HOSTNAME.SERVICE. This applies to StatefulSet pods.',
      targetRef: 'The pod.',
      deprecatedTopology: 'Always empty.',
      nodeName: 'Its node.',
      zone: 'Zone of its node.',
      hints: 'Which clients should prefer this endpoint; set by trafficDistribution.',
    },
    EndpointConditions: {
      ready:
        'Whether the endpoint receives traffic: the pod is Ready and not terminating, or the Service publishes pods that are not ready. If omitted: true.',
      serving: 'Whether the pod is Ready, terminating or not.',
      terminating: 'Whether the pod is being deleted.',
    },
    EndpointHints: { forZones: 'Clients of these zones.', forNodes: 'Clients of these nodes.' },
    ForZone: { name: 'Name of the zone.' },
    ForNode: { name: 'Name of the node.' },
    EndpointPort: {
      name: 'Name of the port in the Service.',
      protocol: '`TCP` (default), `UDP` or `SCTP`.',
      port: 'The port of the pods. If omitted: every port.',
      appProtocol: 'Application protocol.',
    },
  },
};
