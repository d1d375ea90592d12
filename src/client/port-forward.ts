// The interface for connecting to a pod's port through the API server.
import type { Duplex } from 'node:stream';

export interface PortRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly port: number;
}

export interface PodPorts {
  /** A refusal by the API server or by the pod destroys the stream with an error. */
  connect(request: PortRequest): Promise<Duplex>;
}

export const hasPorts = <T extends object>(client: T): client is T & PodPorts => 'connect' in client;
