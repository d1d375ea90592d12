// The objects that the chart values `monitoring.*` add. tests/packaging/chart.test.ts compares them with the chart's
// templates/monitoring.yaml.
import { parse } from 'yaml';
import RULES from '../../../../examples/monitoring/rules.yml?raw' with { type: 'text' };
import type { Client } from '../../../client/client.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { WEBHOOK } from '../configuration.ts';
import type { OperatorValues } from './values.ts';

export const METRICS_PORT = 8080;
export const MONITORING_API = 'monitoring.coreos.com/v1';
const API = { group: 'monitoring.coreos.com', version: 'v1' };
export const MONITORING_KINDS: Readonly<Record<string, ResourceId>> = {
  ServiceMonitor: { ...API, resource: 'servicemonitors' },
  PrometheusRule: { ...API, resource: 'prometheusrules' },
};
const RUNBOOK = 'docs/alerts.md';

export async function hasPrometheus(client: Client): Promise<boolean> {
  const lists = Object.values(MONITORING_KINDS).map((kind) => client.list(kind, { limit: 1 }).catch(nullIfMissing));
  return !(await Promise.all(lists)).includes(null);
}

export function monitoringObjects(namespace: string, { monitoring }: OperatorValues): readonly KubeObject[] {
  const metadata = { name: WEBHOOK, namespace, labels: monitoring.labels };
  const labels = { 'app.kubernetes.io/name': `${WEBHOOK}-metrics` };
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: `${WEBHOOK}-metrics`, namespace, labels },
    spec: {
      clusterIP: 'None',
      selector: { 'app.kubernetes.io/name': WEBHOOK },
      ports: [{ name: 'metrics', port: METRICS_PORT, targetPort: 'metrics' }],
    },
  };
  const monitor = {
    apiVersion: MONITORING_API,
    kind: 'ServiceMonitor',
    metadata,
    spec: { selector: { matchLabels: labels }, endpoints: [{ port: 'metrics', honorLabels: true }] },
  };
  const rule = (): KubeObject => {
    const { groups } = parse(RULES.replaceAll(RUNBOOK, monitoring.runbookUrl || RUNBOOK));
    const spec = { groups: groups.filter(({ name }: { name: string }) => name === 'perdure') };
    return { apiVersion: MONITORING_API, kind: 'PrometheusRule', metadata, spec };
  };
  return [...(monitoring.serviceMonitor ? [service, monitor] : []), ...(monitoring.prometheusRule ? [rule()] : [])];
}
