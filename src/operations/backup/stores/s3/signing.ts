// Signs the requests with which a pod reads and writes objects itself.
import type { SignedRequest } from '../../direct/protocol.ts';
import type { GetObjectCommand, UploadPartCommand } from '../libraries/aws.ts';
import type { S3Connection } from './client.ts';

interface SdkRequest {
  readonly protocol: string;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Record<string, string>;
}

/** Lets the SDK build and sign a request, and takes it instead of sending it. The signature covers every header. */
export async function signed(s3: S3Connection, given: GetObjectCommand | UploadPartCommand): Promise<SignedRequest> {
  const command = given as GetObjectCommand;
  let request!: SdkRequest;
  command.middlewareStack.add(
    (next) => (args) => {
      (args.request as SdkRequest).headers['x-amz-content-sha256'] = 'UNSIGNED-PAYLOAD';
      return next(args);
    },
    { step: 'build' },
  );
  command.middlewareStack.add(
    () => async (args) => {
      request = args.request as SdkRequest;
      return { response: {}, output: { $metadata: {} } };
    },
    { step: 'deserialize', priority: 'high' },
  );
  await s3.call(command.input.Key!, (client) => client.send(command));
  const { protocol, path, query, headers } = request;
  const search = Object.entries(query).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  return { url: `${protocol}//${headers.host}${path}?${search.join('&')}`, headers, ca: s3.ca };
}
