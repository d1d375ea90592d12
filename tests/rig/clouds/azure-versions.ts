// Azurite has no blob versioning. This imitates it for one container, as the REST reference describes it.
import type { ContainerClient } from '@azure/storage-blob';
import type { Answer, Layer } from './front.ts';

interface BlobVersion {
  readonly name: string;
  readonly id: string;
  readonly content: Buffer;
  isCurrent: boolean;
}

function listing(versions: readonly BlobVersion[]): Answer {
  const blobs = versions.map(
    ({ name, id, isCurrent }) =>
      `<Blob><Name>${name}</Name><VersionId>${id}</VersionId>${isCurrent ? '<IsCurrentVersion>true</IsCurrentVersion>' : ''}<Properties><Etag>1</Etag></Properties></Blob>`,
  );
  const body = `<EnumerationResults><Blobs>${blobs.join('')}</Blobs><NextMarker/></EnumerationResults>`;
  return { status: 200, headers: { 'content-type': 'application/xml' }, body };
}

function download({ content }: BlobVersion, range: string | undefined): Answer {
  const [from, to = content.length - 1] = range?.match(/\d+/g).map(Number) ?? [0];
  const body = content.subarray(from, to + 1);
  const headers = {
    etag: '"1"',
    'content-length': `${body.length}`,
    ...(range && { 'content-range': `bytes ${from}-${to}/${content.length}` }),
  };
  return { status: range ? 206 : 200, headers, body };
}

export function azureVersions(container: ContainerClient): Layer {
  const versions: BlobVersion[] = [];
  return async ({ method, url, headers }, next) => {
    const [, , containerName, ...path] = decodeURIComponent(url.pathname).split('/');
    const [name, { include, prefix = '', versionid, comp }] = [path.join('/'), Object.fromEntries(url.searchParams)];
    if (containerName !== container.containerName) return next();
    if (include === 'versions') return listing(versions.filter((each) => each.name.startsWith(prefix)));
    const own = versions.filter((each) => each.name === name);
    if (versionid)
      return download(
        own.find(({ id }) => id === versionid),
        headers['x-ms-range'] ?? headers.range,
      );
    const answer = await next();
    if (answer.status >= 300 || !['PUT', 'DELETE'].includes(method) || comp === 'block') return answer;
    for (const each of own) each.isCurrent = false;
    const id = new Date().toISOString().replace('Z', '0123Z');
    if (method === 'PUT')
      versions.push({ name, id, isCurrent: true, content: await container.getBlobClient(name).downloadToBuffer() });
    return answer;
  };
}
