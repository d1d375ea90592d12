import type { Reason } from '../operations/base/reason.ts';
import { listed } from '../operations/base/text.ts';
import type { OperatorStatus, UninstallPlan } from '../operations/operator/install/index.ts';

const INSTALLERS = { perdure: 'perdure operator install', helm: 'Helm', manifests: 'kubectl or another tool' };

export const bullets = (heading: string, items: readonly Pick<Reason, 'message'>[]): readonly string[] =>
  items.length === 0 ? [] : [heading, ...items.map(({ message }) => `  - ${message}`)];

function servedText({ namespaces, excludedNamespaces, addsNamespaces }: OperatorStatus): string {
  if (namespaces === undefined)
    return `all namespaces${excludedNamespaces ? ` but ${excludedNamespaces.join(', ')}` : ''}`;
  return `${namespaces.join(', ') || 'no namespace yet'}${addsNamespaces ? '; "perdure protect" adds one' : ''}`;
}

export function statusLines(status: OperatorStatus): readonly string[] {
  const { ready, installedBy, namespace, version, source, image, replicas, leader, webhook, problems } = status;
  if (installedBy === 'none') return ['The operator is not installed.'];
  if (installedBy === 'built-in') return ['This cluster is a Perdure, which has the controllers built in.'];
  const isLoaded = source?.baseImage !== undefined && source.push === undefined;
  const facts = {
    namespace,
    installer: INSTALLERS[installedBy],
    version,
    image: image && `${image}${isLoaded ? ', with the package from ConfigMaps' : ''}`,
    replicas: `${replicas?.ready} of ${replicas?.wanted} Ready`,
    leader: leader ?? 'none',
    webhook,
    serves: servedText(status),
  };
  return [
    `The operator is ${ready ? '' : 'not '}ready.`,
    ...Object.entries(facts).map(([label, value = 'unknown']) => `  ${label.padEnd(10)} ${value}`),
    ...bullets('Problems:', problems),
    ...bullets('Warnings:', status.warnings ?? []),
  ];
}

export const uninstallPlanLines = ({ namespace, released, risks, stays }: UninstallPlan): readonly string[] => [
  `Uninstall the operator in namespace ${namespace}:`,
  '  1. delete its webhooks, permissions and Deployment',
  ...(released.length > 0 ? [`  2. reset the partition of ${listed(released, 10)}`] : []),
  ...bullets('Risks:', risks),
  ...bullets('What stays:', stays),
];

export const uninstalledLines = ({ risks, stays }: UninstallPlan): readonly string[] => [
  'The operator is uninstalled.',
  ...bullets('Check:', risks),
  ...bullets('What stays:', stays),
];
