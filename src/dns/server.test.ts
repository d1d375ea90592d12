import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import codec from 'dns-packet';
import { afterEach, describe, expect, it } from 'vitest';
import { MetricsText } from '../base/prometheus.ts';
import { forwarder } from './adapters/forwarder.ts';
import { DnsMetrics } from './metrics.ts';
import { type DnsServer, serveDns } from './server.ts';
import { Zone } from './zone.ts';

let server: DnsServer | null = null;
afterEach(async () => {
  await server?.close();
  server = null;
});

/** `size`: what the client takes over UDP, as it says by EDNS. */
const question = (name: string, type: 'A' | 'SRV' = 'A', size?: number): Buffer =>
  codec.encode({
    type: 'query',
    id: 7,
    flags: 1 << 8,
    questions: [{ type, name }],
    additionals: size === undefined ? [] : [{ type: 'OPT', name: '.', udpPayloadSize: size, flags: 0 } as never],
  });

function bigZone(members: number): Zone {
  const zone = new Zone();
  zone.setService({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'db', namespace: 'ns' },
    spec: { clusterIP: 'None' },
  });
  zone.setSlice({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: 's', namespace: 'ns', labels: { 'kubernetes.io/service-name': 'db' } },
    endpoints: Array.from({ length: members }, (_, i) => ({ addresses: [`10.0.0.${i}`], hostname: `db-${i}` })),
    ports: [{ name: 'peer', port: 7000, protocol: 'TCP' }],
  });
  return zone;
}

function askUdp(port: number, message: Buffer): Promise<codec.DecodedPacket> {
  const socket = createSocket('udp4');
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.once('message', (bytes) => {
      socket.close();
      resolve(codec.decode(bytes));
    });
    socket.send(message, port, '127.0.0.1');
  });
}

function askTcp(port: number, message: Buffer): Promise<codec.DecodedPacket> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1', () =>
      socket.write(codec.streamEncode({ ...codec.decode(message), type: 'query' })),
    );
    let got = Buffer.alloc(0);
    socket.on('error', reject);
    socket.on('end', () => reject(new Error('no answer')));
    socket.on('data', (chunk) => {
      got = Buffer.concat([got, chunk]);
      if (got.length < 2 || got.length < 2 + got.readUInt16BE(0)) return;
      socket.destroy();
      resolve(codec.streamDecode(got) as codec.DecodedPacket);
    });
  });
}

describe('the DNS server', () => {
  it('answers over UDP with a short life, and denies without one', async () => {
    server = await serveDns(bigZone(1), { address: '127.0.0.1', port: 0 });
    const answer = await askUdp(server.port, question('Db-0.db.ns.svc.cluster.local'));
    expect(answer.answers).toMatchObject([{ name: 'Db-0.db.ns.svc.cluster.local', ttl: 5, data: '10.0.0.0' }]);
    const denial = await askUdp(server.port, question('db-9.db.ns.svc.cluster.local'));
    expect(denial).toMatchObject({ rcode: 'NXDOMAIN', authorities: [{ type: 'SOA', data: { minimum: 0 } }] });
    const foreign = await askUdp(server.port, question('example.com'));
    expect((foreign as { rcode?: string }).rcode).toBe('REFUSED');
  });

  it('tells as many answers over UDP as fit, and all over TCP', async () => {
    server = await serveDns(bigZone(100), { address: '127.0.0.1', port: 0 });
    const cut = await askUdp(server.port, question('db.ns.svc.cluster.local'));
    expect(cut).toMatchObject({ flag_tc: true, rcode: 'NOERROR' });
    // 512 bytes hold the question and 29 addresses of 16 bytes each.
    expect(cut.answers).toHaveLength(29);
    const whole = await askTcp(server.port, question('db.ns.svc.cluster.local'));
    expect(whole.answers).toHaveLength(100);
  });

  it('tells all members of a small set in one datagram, their addresses where there is room', async () => {
    server = await serveDns(bigZone(8), { address: '127.0.0.1', port: 0 });
    const name = '_peer._tcp.db.ns.svc.cluster.local';
    const targets = Array.from({ length: 8 }, (_, i) => `db-${i}.db.ns.svc.cluster.local`);
    const plain = await askUdp(server.port, question(name, 'SRV'));
    expect(plain).toMatchObject({ flag_tc: false });
    expect(plain.answers?.map((answer) => (answer as codec.SrvAnswer).data.target)).toEqual(targets);
    const extended = await askUdp(server.port, question(name, 'SRV', 1232));
    const addresses = extended.additionals?.filter(({ type }) => type === 'A');
    expect(addresses).toMatchObject(targets.map((target, i) => ({ name: target, data: `10.0.0.${i}` })));
    expect(extended.additionals?.at(-1)).toMatchObject({ type: 'OPT' });
  });

  it('sends as much as the client says it takes, and keeps the extension when it cuts', async () => {
    server = await serveDns(bigZone(100), { address: '127.0.0.1', port: 0 });
    const large = await askUdp(server.port, question('db.ns.svc.cluster.local', 'A', 4096));
    expect(large.answers).toHaveLength(100);
    const small = await askUdp(server.port, question('db.ns.svc.cluster.local', 'A', 600));
    expect(small).toMatchObject({ flag_tc: true, additionals: [{ type: 'OPT' }] });
  });

  it('counts under the names of CoreDNS', async () => {
    const metrics = new DnsMetrics();
    server = await serveDns(bigZone(1), { address: '127.0.0.1', port: 0 }, undefined, (one) => metrics.observe(one));
    await askUdp(server.port, question('db.ns.svc.cluster.local'));
    await askUdp(server.port, question('nobody.ns.svc.cluster.local'));
    const text = new MetricsText();
    metrics.write(text);
    const of = 'server="dns://:53",view="",zone="."';
    for (const line of [
      `coredns_dns_requests_total{family="1",proto="udp",${of.replace('",view', '",type="A",view')}} 2`,
      `coredns_dns_responses_total{plugin="kubernetes",rcode="NXDOMAIN",${of}} 1`,
      `coredns_dns_request_duration_seconds_count{${of}} 2`,
      `coredns_dns_response_size_bytes_count{proto="udp",${of}} 2`,
    ])
      expect(text.text).toContain(line);
  });

  it('has no answer for strangers, and says to those with no other nameserver that other names do not exist', async () => {
    let admitted = true;
    server = await serveDns(
      bigZone(1),
      { address: '127.0.0.1', port: 0 },
      { admits: () => admitted, isAlone: () => true },
    );
    expect(await askUdp(server.port, question('example.com'))).toMatchObject({ rcode: 'NXDOMAIN', flag_aa: false });
    admitted = false;
    await expect(askTcp(server.port, question('db.ns.svc.cluster.local'))).rejects.toThrow('no answer');
  });
});

describe('with a forwarder', () => {
  const at = { address: '127.0.0.1', port: 0 };
  let outer: DnsServer;
  afterEach(() => outer.close());

  /** The outside has the zone `example.test`. The first nameserver refuses connections. */
  async function start(): Promise<number> {
    const outside = new Zone('example.test');
    const metadata = { name: 's3', namespace: 'eu' };
    outside.setService({ apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: '192.0.2.7' } });
    const closed = await serveDns(outside, at);
    outer = await serveDns(outside, at);
    await closed.close();
    const zone = new Zone();
    const spec = { type: 'ExternalName', externalName: 's3.eu.svc.example.test' };
    zone.setService({ apiVersion: 'v1', kind: 'Service', metadata, spec });
    server = await serveDns(zone, at, {
      admits: () => true,
      isAlone: () => true,
      forward: forwarder(() => [closed, outer]),
    });
    return server.port;
  }
  const summary = ({ flags = 0, answers = [] }: codec.DecodedPacket) => [
    flags & 15,
    ...answers.map((one) => (one as { data: string }).data),
  ];

  it.each([askUdp, askTcp])('answers outside names through the first nameserver that responds', async (ask) => {
    const port = await start();
    const answer = async (name: string) => summary(await ask(port, question(name)));
    expect(await answer('s3.eu.svc.example.test')).toEqual([0, '192.0.2.7']);
    expect(await answer('s3.eu.svc.cluster.local')).toEqual([0, 's3.eu.svc.example.test', '192.0.2.7']);
    expect(await answer('none.eu.svc.example.test')).toEqual([3]);
    expect(await answer('none.eu.svc.cluster.local')).toEqual([3]);
    // The outer server refuses this one.
    expect(await answer('elsewhere.test')).toEqual([2]);
  });
});
