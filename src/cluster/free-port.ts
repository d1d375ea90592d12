import { createServer } from 'node:net';

function isFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, host, () => server.close(() => resolve(true)));
  });
}

function anyFree(host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) =>
      reject(
        error.code === 'EADDRNOTAVAIL' || error.code === 'ENOTFOUND'
          ? new Error(`${host} is not an address of this host. Choose another --host, or omit it.`, { cause: error })
          : error,
      ),
    );
    server.listen(0, host, () => {
      const { port } = server.address() as { port: number };
      server.close(() => resolve(port));
    });
  });
}

/** Returns the first free port in `wanted`. If all of them are taken, returns any free port. */
export async function choosePort(host: string, wanted: readonly number[]): Promise<number> {
  for (const port of wanted) if (port > 0 && (await isFree(host, port))) return port;
  return anyFree(host);
}
