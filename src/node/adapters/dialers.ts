import { request } from 'node:http';
import { connect as connectHttp2, constants } from 'node:http2';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { type Dialers, GrpcError, type HttpAnswer, type HttpRequest, hostPort } from '../probes/attempt.ts';

const BODY_BYTES = 10 * 1024;
const UNIMPLEMENTED = 12;
const STATUS_NAMES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];

function secured(connection: Duplex): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connectTls({ socket: connection, rejectUnauthorized: false });
    socket.once('secureConnect', () => resolve(socket));
    socket.once('error', reject);
  });
}

/** Sends one GET over an existing connection. Redirects are returned, not followed. */
async function http(call: HttpRequest, signal: AbortSignal): Promise<HttpAnswer> {
  const connection = call.tls ? await secured(call.connection) : call.connection;
  return new Promise((resolve, reject) => {
    const outgoing = request({
      createConnection: () => connection as never,
      path: call.path,
      method: 'GET',
      headers: headersFor(call),
      signal,
    });
    outgoing.on('error', reject);
    outgoing.on('response', (response) => {
      const { statusCode: status = 0 } = response;
      const { location = '' } = response.headers;
      let body = '';
      const done = (): void => resolve({ status, body, ...(location === '' ? {} : { location }) });
      response.on('data', (chunk: Buffer) => {
        body += chunk.toString('utf8', 0, BODY_BYTES - body.length);
        // The body may be endless, so stop at the limit.
        if (body.length >= BODY_BYTES) done();
      });
      response.on('error', reject);
      response.on('end', done);
    });
    outgoing.end();
  });
}

/**
 * Groups the request's headers by name. The values of a repeated header become an array, so that each is sent on its
 * own line.
 */
function headersFor(call: HttpRequest): Record<string, string | string[]> {
  const all = new Map<string, [name: string, values: string[]]>();
  for (const [name, value] of call.headers) {
    const known = all.get(name.toLowerCase());
    if (known === undefined) all.set(name.toLowerCase(), [name, [value]]);
    else known[1].push(value);
  }
  if (!all.has('connection')) all.set('connection', ['Connection', ['close']]);
  if (!all.has('host')) all.set('host', ['Host', [hostPort(call)]]);
  return Object.fromEntries(
    [...all.values()].map(([name, values]) => [name, values.length === 1 ? values[0]! : values]),
  );
}

/** Encodes a HealthCheckRequest as a gRPC frame. `service` is field 1 of the protobuf message. */
function healthRequest(service: string): Buffer {
  const name = Buffer.from(service);
  const message = name.length === 0 ? Buffer.alloc(0) : Buffer.concat([Buffer.from([0x0a, name.length]), name]);
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

/** Decodes the status from a gRPC frame with a HealthCheckResponse. `status` is field 1 of the protobuf message. */
function healthStatus(frame: Buffer): string {
  const message = frame.subarray(5);
  return STATUS_NAMES[message.length >= 2 && message[0] === 0x08 ? message[1]! : 0] ?? 'UNKNOWN';
}

function grpcHealth(connection: Duplex, service: string, authority: string, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    const session = connectHttp2(`http://${authority}`, { createConnection: () => connection });
    const close = (): void => session.destroy();
    signal.addEventListener('abort', close, { once: true });
    session.on('error', reject);
    const stream = session.request({
      [constants.HTTP2_HEADER_METHOD]: 'POST',
      [constants.HTTP2_HEADER_PATH]: '/grpc.health.v1.Health/Check',
      'content-type': 'application/grpc',
      te: 'trailers',
      'user-agent': 'kube-probe/1.36',
    });
    const chunks: Buffer[] = [];
    let code = 0;
    let message = '';
    const note = (headers: Record<string, unknown>): void => {
      if (headers['grpc-status'] !== undefined) code = Number(headers['grpc-status']);
      if (headers['grpc-message'] !== undefined) message = decodeURIComponent(String(headers['grpc-message']));
    };
    stream.on('response', note);
    stream.on('trailers', note);
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('error', reject);
    stream.on('end', () => {
      close();
      if (code === 0) resolve(healthStatus(Buffer.concat(chunks)));
      else reject(new GrpcError(message || `code ${code}`, code === UNIMPLEMENTED));
    });
    stream.end(healthRequest(service));
  });
}

/** The HTTP and gRPC health clients for probes and hooks. */
export const nodeDialers: Dialers = { http, grpcHealth };
