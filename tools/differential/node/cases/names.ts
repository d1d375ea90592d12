// Host names, resolver files and DNS answers.
import { type Case, object, type Part, sees, soon } from '../case.ts';

/** `ask TYPE NAME` prints the response code and the sorted answers of cluster DNS. */
const ASK = String.raw`ask() { perl -MIO::Socket -e '
  my ($type, $name) = @ARGV; my %types = (A => 1, CNAME => 5, PTR => 12, TXT => 16, AAAA => 28, SRV => 33);
  open my $conf, "<", "/etc/resolv.conf"; my ($server) = map { /^nameserver (\S+)/ } <$conf>;
  my $socket = IO::Socket::INET->new(PeerAddr => "$server:53", Proto => "udp"); alarm 20;
  $socket->send(pack("n6 (C/a)*", 1, 256, 1, 0, 0, 0, split(/\./, $name), "") . pack("nn", $types{$type}, 1));
  $socket->recv(my $m, 4096); my (undef, $flags, undef, $count) = unpack "n4", $m;
  sub name { my $at = shift; my @labels;
    while (my $n = ord substr $m, $at++, 1) {
      return (join(".", @labels, (name(unpack("n", substr $m, $at - 1, 2) & 16383))[0]), $at + 1) if $n >= 192;
      push @labels, substr $m, $at, $n; $at += $n }
    (join(".", @labels), $at) }
  my $at = (name(12))[1] + 4; my @answers;
  for (1 .. $count) { $at = (name($at))[1]; my ($kind, undef, $ttl, $length) = unpack "nnNn", substr $m, $at, 10; $at += 10;
    my $data = substr $m, $at, $length;
    push @answers, "ttl $ttl " . ($kind == 1 ? inet_ntoa($data) : $kind == 16 ? substr($data, 1) : $kind == 33 ? join(" ", unpack("n3", $data), (name($at + 6))[0]) : (name($at))[0]);
    $at += $length }
  print join(", ", (qw(NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED))[$flags & 15], sort @answers)' "$@"; }`;

const ZONE = 'differential.svc.cluster.local';
const OWN_REVERSE = '$(hostname -i | awk -F. \'{ print $4 "." $3 "." $2 "." $1 }\').in-addr.arpa';
const PORTS = [{ name: 'sql', port: 5432 }];

/** A pod behind a Service of its name, which asks once `ready` holds. */
function asks(
  name: string,
  service: Part,
  ready: string,
  questions: Record<string, string>,
  spec: Part = {},
  container: Part = {},
): Case {
  const observations = Object.entries(questions).map(([key, question], index) => [
    key,
    `${ASK}; ${index === 0 ? `${soon(ready)};` : ''} ask ${question}`,
  ]);
  return {
    ...sees(name, Object.fromEntries(observations), container, spec),
    objects: [
      object('Service', name, {
        spec: service.type === 'ExternalName' ? service : { selector: { case: name }, ports: PORTS, ...service },
      }),
    ],
  };
}

const member = (subdomain: string): Part => ({ hostname: 'db-0', subdomain });
const exists = (name: string): string => `ask A ${name}.${ZONE} | grep ttl`;
const NEVER_READY = { readinessProbe: { exec: { command: ['false'] }, initialDelaySeconds: 600 } };
const NAMES_SEEN = { short: 'hostname', full: 'hostname -f', hosts: 'tail -n +8 /etc/hosts' };
const RESOLVER = { resolver: "sed -E 's/^nameserver 10\\..*/nameserver CLUSTER/' /etc/resolv.conf" };

export const NAMES: readonly Case[] = [
  sees('hostname-subdomain', NAMES_SEEN, {}, member('peers')),
  sees(
    'hostname-as-fqdn',
    { ...NAMES_SEEN, variable: 'printenv HOSTNAME' },
    {},
    { ...member('peers'), setHostnameAsFQDN: true },
  ),
  sees('host-aliases', NAMES_SEEN, {}, { hostAliases: [{ ip: '192.0.2.7', hostnames: ['a.test', 'b.test'] }] }),
  sees('resolver-default', RESOLVER),
  sees(
    'resolver-merged',
    RESOLVER,
    {},
    { dnsConfig: { searches: ['example.test'], options: [{ name: 'ndots', value: '2' }] } },
  ),
  sees(
    'resolver-none',
    RESOLVER,
    {},
    { dnsPolicy: 'None', dnsConfig: { nameservers: ['192.0.2.53'], searches: ['example.test'] } },
  ),
  sees('interfaces', { names: 'ls /sys/class/net', mtu: 'cat /sys/class/net/eth0/mtu' }),
  asks('dns-cluster-ip', {}, exists('dns-cluster-ip'), {
    a: `A dns-cluster-ip.${ZONE}`,
    aaaa: `AAAA dns-cluster-ip.${ZONE}`,
    srv: `SRV _sql._tcp.dns-cluster-ip.${ZONE}`,
    'other-port': `SRV _none._tcp.dns-cluster-ip.${ZONE}`,
    'upper-case': `A DNS-Cluster-IP.${ZONE}`,
  }),
  asks(
    'dns-headless',
    { clusterIP: 'None' },
    exists('db-0.dns-headless'),
    {
      service: `A dns-headless.${ZONE}`,
      member: `A db-0.dns-headless.${ZONE}`,
      'other-member': `A db-1.dns-headless.${ZONE}`,
      srv: `SRV _sql._tcp.dns-headless.${ZONE}`,
      'all-ports': `SRV dns-headless.${ZONE}`,
      reverse: `PTR ${OWN_REVERSE}`,
    },
    member('dns-headless'),
  ),
  asks(
    'dns-member',
    {},
    exists('db-0.dns-member'),
    { member: `A db-0.dns-member.${ZONE}`, reverse: `PTR ${OWN_REVERSE}` },
    member('dns-member'),
  ),
  asks('dns-unnamed', { clusterIP: 'None' }, exists('dns-unnamed'), {
    dashed: `A $(hostname -i | tr . -).dns-unnamed.${ZONE}`,
    reverse: `PTR ${OWN_REVERSE}`,
  }),
  asks(
    'dns-unready',
    { clusterIP: 'None' },
    'sleep 10',
    { service: `A dns-unready.${ZONE}`, member: `A db-0.dns-unready.${ZONE}` },
    member('dns-unready'),
    NEVER_READY,
  ),
  asks(
    'dns-published',
    { clusterIP: 'None', publishNotReadyAddresses: true },
    exists('db-0.dns-published'),
    { member: `A db-0.dns-published.${ZONE}` },
    member('dns-published'),
    NEVER_READY,
  ),
  asks(
    'dns-alias',
    { type: 'ExternalName', externalName: 'kubernetes.default.svc.cluster.local' },
    exists('dns-alias'),
    { a: `A dns-alias.${ZONE}`, cname: `CNAME dns-alias.${ZONE}` },
  ),
  asks('dns-others', {}, 'true', {
    missing: `A none.${ZONE}`,
    namespace: `A ${ZONE}`,
    outside: 'A example.test',
    pod: 'A 192-0-2-9.differential.pod.cluster.local',
    version: 'TXT dns-version.cluster.local',
  }),
];
