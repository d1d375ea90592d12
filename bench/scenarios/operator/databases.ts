// The StatefulSets of the scenario, and what their members would report if they were real.
import { createHash } from 'node:crypto';
import { END_OF_OUTPUT } from '../../../src/operations/members/transport.ts';
import { failoverReportOf } from './armed.ts';

export const MEMBERS = 3;
const DIRECTORY = '/var/lib/postgresql/data';

/** PostgreSQL as a chart would install it. `name` is unique in the cluster, and so is every part that mentions it. */
export function database(name: string, replicas: number): object {
  const labels = { 'app.kubernetes.io/name': 'postgresql', 'app.kubernetes.io/instance': name };
  const probe = { exec: { command: ['pg_isready', '-d', name] } };
  const container = {
    name: 'postgresql',
    image: 'postgres:17',
    ports: [{ name: 'postgresql', containerPort: 5432 }],
    env: Array.from({ length: 12 }, (_, i) => ({
      name: i === 0 ? 'PRIMARY_HOST' : `SETTING_${i}`,
      value: i % 2 ? `${name}-${i}` : 'on',
    })),
    resources: { requests: { cpu: '1m', memory: '1Mi' } },
    readinessProbe: probe,
    volumeMounts: [{ name: 'data', mountPath: DIRECTORY }],
  };
  const annotations = { 'checksum/config': createHash('sha256').update(name).digest('hex') };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  return {
    metadata: { name, labels, annotations: { 'meta.helm.sh/release-name': name } },
    spec: {
      replicas,
      serviceName: name,
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: labels },
      template: { metadata: { labels, annotations }, spec: { containers: [container] } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  };
}

/** It advances every minute, so each routine query leads to a status update. */
const positionNow = (): number => 50_000_000 + Math.floor(performance.now() / 60_000) * 8192;

/** The row of observe.sql. */
function rowOf(pod: string): object {
  const set = pod.replace(/-\d+$/, '');
  const isLeader = pod === `${set}-0`;
  const position = positionNow();
  const sender = (ordinal: number) => ({
    application_name: `${set}-${ordinal}`,
    client_addr: null,
    state: 'streaming',
  });
  return {
    ...{ role: isLeader ? 'leader' : 'follower', term: 1, received: position, applied: position },
    ...{ directory: DIRECTORY, version: '17.2', format: 17, identity: set },
    receiver: isLeader ? null : { status: 'streaming', host: `${set}-0`, name: pod },
    senders: isLeader ? [1, 2].map(sender) : [],
    ...{ configured: !isLeader, paused: false, delayed: false, standbyNames: '', waits: true, waitsForApply: false },
    ...{ badSetting: null, fsync: true, unarchived: null, slots: [] },
    databases: [{ name: 'postgres', age: 100, readOnly: false }],
  };
}

function answerTo(pod: string, command: string): string {
  const usage = `/dev/vdb 1000000 100000 900000 10% ${DIRECTORY}\n`;
  if (command.includes('REPORT_SQL')) return failoverReportOf(pod, DIRECTORY, positionNow());
  return command.includes('df -Pk') ? usage + usage : `${JSON.stringify(rowOf(pod))}\n`;
}

/** What a healthy member prints for a command of the PostgreSQL profile. */
export function outputOf(pod: string, command: string): string {
  const output = answerTo(pod, command);
  return command.includes(END_OF_OUTPUT) ? output + END_OF_OUTPUT : output;
}
