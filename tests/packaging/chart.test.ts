import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { CRDS } from '../../src/operations/crds/index.ts';
import { operatorObjects } from '../../src/operations/operator/install/objects.ts';
import { resolveValues } from '../../src/operations/operator/install/values.ts';
import type { KubeObject } from '../../src/schema/object.ts';
import { root } from '../rig/paths.ts';
import { has } from '../rig/process.ts';

const CHART = 'charts/perdure-operator';
const helm = ['helm', 'helm4', 'helm3'].find(has);
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const objects = (text: string): KubeObject[] => parseAllDocuments(text).flatMap((each) => each.toJS() ?? []);
const byName = (all: readonly KubeObject[]) =>
  Object.fromEntries(all.map((each) => [`${each.kind}/${each.metadata.name}`, each]));
const manifests = objects(read('examples/operator/operator.yaml')).filter(({ kind }) => kind !== 'Namespace');

it.each([
  [`${CHART}/definitions/backup.yaml`, ['Backup']],
  [`${CHART}/definitions/restore.yaml`, ['Restore']],
  [`${CHART}/definitions/backup-schedule.yaml`, ['BackupSchedule']],
  [`${CHART}/definitions/standby.yaml`, ['Standby']],
  [`${CHART}/definitions/data-policy.yaml`, ['DataPolicy']],
  [`${CHART}/definitions/data-profile.yaml`, ['DataProfile']],
])('%s is current (if not, run "npm run generate:crds")', (path, kinds) => {
  expect(objects(read(path))).toEqual(CRDS.filter(({ spec }) => kinds.includes(spec.names.kind)));
});

it('has the version of the package', () => {
  expect(parse(read(`${CHART}/Chart.yaml`)).appVersion).toBe(JSON.parse(read('package.json')).version);
});

it('grants the same permissions and reviews the same requests as the manifests', () => {
  const templates = ['rights', 'webhook'].map((name) => read(`${CHART}/templates/${name}.yaml`)).join('---\n');
  const rules = (all: readonly KubeObject[]) =>
    all.flatMap(({ rules: own, webhooks = [] }) => own ?? webhooks.map((hook) => [hook.rules, hook.matchConditions]));
  expect(
    rules(objects(templates.replaceAll('{{ $.Release.Namespace }}', 'perdure').replace(/\{\{.*?\}\}/g, ''))),
  ).toEqual(rules(manifests));
});

const installed = (values: object, cluster = {}): readonly KubeObject[] => {
  const image = `example/perdure:${JSON.parse(read('package.json')).version}`;
  return operatorObjects({ namespace: 'perdure', image, values: resolveValues(values, cluster) });
};

it('has the manifests that "perdure operator install" applies', () => {
  expect(byName(installed({}))).toEqual(byName(manifests));
});

it('gives an operator that loads its package no volume, for which a plain drain would refuse its node', () => {
  const setup = { namespace: 'perdure', image: 'node', values: resolveValues({}), packageReference: 'perdure/0/1' };
  expect(byName(operatorObjects(setup))['Deployment/perdure-operator'].spec.template.spec.volumes).toBeUndefined();
});

const RULES = read('examples/monitoring/rules.yml');

it('has the current alert rules (if not, run "npm run generate:crds"), each with its section', () => {
  expect(read(`${CHART}/rules.yml`)).toBe(RULES);
  for (const { alert, annotations } of parse(RULES).groups.flatMap(({ rules }) => rules.filter((each) => each.alert))) {
    expect(annotations.runbook_url).toBe(`docs/alerts.md#${alert.toLowerCase()}`);
    expect(read('docs/alerts.md')).toContain(`# ${alert}\n`);
  }
});

describe.skipIf(helm === undefined)('rendered by Helm', () => {
  const rendered = (...values: readonly string[]): KubeObject[] => {
    const words = ['template', CHART, '--namespace=perdure', '--no-hooks', '--kube-version=1.36.3'];
    const set = ['image.repository=example/perdure', ...values].map((each) =>
      each.startsWith('--') ? each : `--set=${each}`,
    );
    return objects(execFileSync(helm!, [...words, ...set], { cwd: root, encoding: 'utf8', stdio: 'pipe' }));
  };

  it('equals the manifests and the CRDs', () => {
    const definitions = structuredClone(CRDS);
    for (const { metadata } of definitions) metadata.annotations = { 'helm.sh/resource-policy': 'keep' };
    expect(byName(rendered())).toEqual(byName([...manifests, ...definitions]));
  });

  it('equals what "perdure operator install" applies for the same values', () => {
    const values = {
      ...{ namespaces: ['shop', 'orders'], metrics: true, replicas: 3, priorityClassName: 'high' },
      ...{ growth: { manifests: true, automatic: true }, webhook: { failurePolicy: 'Fail', port: 10260 } },
      hostNetwork: true,
      recovery: false,
      scaleUp: { claims: true },
      prometheus: { main: 'http://prometheus:9090', b: 'https://b/prefix' },
    };
    const flags = ['namespaces={shop,orders}', 'metrics=true', 'replicas=3', 'priorityClassName=high'];
    const more = ['growth.manifests=true', 'growth.automatic=true', 'webhook.failurePolicy=Fail', 'definitions=false'];
    more.push('recovery=false', 'hostNetwork=true', 'webhook.port=10260');
    more.push('scaleUp.claims=true', 'prometheus.main=http://prometheus:9090', 'prometheus.b=https://b/prefix');
    const named = (all: readonly KubeObject[]) =>
      Object.fromEntries(all.map((each) => [`${each.kind}/${each.metadata.namespace}/${each.metadata.name}`, each]));
    expect(named(installed(values))).toEqual(named(rendered(...flags, ...more)));
  });

  it("keeps AKS from editing its webhooks, and can use the node's network", () => {
    const objects = rendered('hostNetwork=true', 'webhook.port=10260');
    const exempt = objects.filter(({ metadata }) => metadata.annotations?.['admissions.enforcer/disabled'] === 'true');
    expect(exempt.map(({ kind }) => kind).sort()).toEqual([
      'MutatingWebhookConfiguration',
      'ValidatingWebhookConfiguration',
    ]);
    expect(objects.find(({ kind }) => kind === 'Deployment').spec.template.spec).toMatchObject({
      hostNetwork: true,
      containers: [{ ports: [{ name: 'webhook', containerPort: 10260 }] }],
    });
  });

  it('has the same NetworkPolicy and exclusions as "perdure operator install"', () => {
    const peers = [{ ipBlock: { cidr: '192.0.2.0/24' } }];
    const networkPolicy = { enabled: true, webhookFrom: peers, egressTo: peers };
    const flags = ['webhookFrom', 'egressTo'].map((key) => `networkPolicy.${key}[0].ipBlock.cidr=192.0.2.0/24`);
    const more =
      'networkPolicy.enabled=true,metrics=true,excludedNamespaces={a},definitions=false,priorityClassName=,allNamespaces=true';
    const values = {
      networkPolicy,
      metrics: true,
      excludedNamespaces: ['a'],
      allNamespaces: true,
      priorityClassName: '',
    };
    expect(byName(installed(values))).toEqual(byName(rendered(...flags, more)));
  });

  it.each([
    [{}, ['PrometheusRule', 'ServiceMonitor']],
    [{ metrics: false }, []],
  ])('with the CRDs of the Prometheus Operator and %j, creates %j', (given, kinds) => {
    const apis = ['ServiceMonitor', 'PrometheusRule'].map((kind) => `--api-versions=monitoring.coreos.com/v1/${kind}`);
    const all = rendered(...apis, 'definitions=false', ...Object.entries(given).map((each) => each.join('=')));
    expect(
      all
        .filter(({ apiVersion }) => apiVersion.startsWith('monitoring'))
        .map(({ kind }) => kind)
        .sort(),
    ).toEqual(kinds);
    expect(byName(installed(given, { hasPrometheus: true }))).toEqual(byName(all));
  });

  it('can create a ServiceMonitor and a PrometheusRule', () => {
    const flags = ['serviceMonitor=true', 'prometheusRule=true', 'runbookUrl=wiki'].map((each) => `monitoring.${each}`);
    const all = byName(rendered('metrics=true', ...flags));
    const { groups } = parse(RULES.replaceAll('docs/alerts.md', 'wiki'));
    expect(all['PrometheusRule/perdure-operator'].spec.groups).toEqual([groups[1]]);
    const { metadata, spec } = all['Service/perdure-operator-metrics'];
    expect(all['ServiceMonitor/perdure-operator'].spec).toEqual({
      selector: { matchLabels: metadata.labels },
      endpoints: [{ port: spec.ports[0].name, honorLabels: true }],
    });
    expect(() => rendered(...flags)).toThrow('need metrics=true');
  });

  it.each([
    ['metrics=false', []],
    ['allNamespaces=true', ['ClusterRoleBinding undefined']],
    ['allNamespaces=true,namespaces={orders,no}', ['RoleBinding orders', 'RoleBinding no']],
  ])('with %s, may change workloads and run commands through %j', (values, expected) => {
    const bindings = rendered(values).filter(({ roleRef }) => roleRef?.name === 'perdure-ask-members');
    expect(bindings.map(({ kind, metadata }) => `${kind} ${metadata.namespace}`)).toEqual(expected);
  });

  it('grants each kind of growth only its own permissions', () => {
    const [manifests, automatic] = ['manifests', 'automatic'].map((each) =>
      JSON.stringify(rendered(`growth.${each}=true`, 'allNamespaces=true', 'recovery=false')),
    );
    const found = (text: string) =>
      ['"/resize"', 'controllerrevisions', 'nodes/proxy'].filter((each) => text.includes(each));
    expect([found(manifests!), found(automatic!)]).toEqual([['"/resize"', 'controllerrevisions'], ['nodes/proxy']]);
    expect(found(JSON.stringify(rendered('growth.automatic=true', 'recovery=false')))).toEqual([]);
  });

  it('refuses a misspelt limit, and to guess an image', () => {
    expect(() => rendered('namespace={orders}')).toThrow(/additional propert/i);
    expect(() => rendered('image.repository=')).toThrow('set image.repository');
  });
});
