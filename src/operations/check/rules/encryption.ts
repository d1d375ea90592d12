import { kubectl, perdure } from '../../base/commands.ts';
import { fix } from '../../base/finding.ts';
import type { StorageClass } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { check } from '../rule.ts';
import type { Target } from '../target.ts';

interface Provider {
  /** The parameters that ask for encryption, with their values. A null value stands for any. The first one is advised. */
  readonly asks: Readonly<Record<string, string | null>>;
  readonly ignoresCase?: true;
  /** The driver takes a value in another case, such as `True`, for false. */
  readonly needsExactValue?: true;
  /** The name of a setting that encrypts all new volumes of an account. No Kubernetes object shows it. */
  readonly accountDefault?: string;
  /** The driver encrypts on the node, with a passphrase that the class must name. */
  readonly needsPassphrase?: true;
}

const EBS: Provider = { asks: { encrypted: 'true' }, ignoresCase: true, accountDefault: 'EBS encryption by default' };
const EBS_CSI: Provider = { ...EBS, needsExactValue: true };

/**
 * The drivers whose documentation makes encryption at rest a parameter of the class. Those of Google Cloud, Azure,
 * Oracle, IBM and DigitalOcean always encrypt. With Cinder and EFS, it is a property of the volume type or file system.
 */
const PROVIDERS: ReadonlyMap<string, Provider> = new Map([
  ['ebs.csi.aws.com', EBS_CSI],
  ['ebs.csi.eks.amazonaws.com', EBS_CSI],
  ['kubernetes.io/aws-ebs', EBS],
  ['diskplugin.csi.alibabacloud.com', { asks: { encrypted: 'true' }, accountDefault: 'disk encryption by default' }],
  [
    'linodebs.csi.linode.com',
    { asks: { 'linodebs.csi.linode.com/encrypted': 'true', 'linodebs.csi.linode.com/luks-encrypted': 'true' } },
  ],
  ['storage.csi.upcloud.com', { asks: { encryption: 'data-at-rest' } }],
  ['csi.scaleway.com', { asks: { encrypted: 'true' }, ignoresCase: true, needsPassphrase: true }],
  ['csi.hetzner.cloud', { asks: { 'csi.storage.k8s.io/node-publish-secret-name': null }, needsPassphrase: true }],
]);

function asksForEncryption({ parameters = {} }: StorageClass, provider: Provider): boolean {
  const { asks, ignoresCase, needsExactValue } = provider;
  return Object.entries(parameters).some(([key, value]) => {
    const wanted = asks[ignoresCase ? key.toLowerCase() : key];
    if (wanted === null) return value !== '';
    return wanted === (needsExactValue ? String(value) : String(value).toLowerCase());
  });
}

const isDefault = ({ metadata }: StorageClass): boolean =>
  metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true';

/** For each volumeClaimTemplate, the classes of its claims, or else the class that its claims will get. */
function classesInUse({ set, name, namespace, world }: Target): readonly StorageClass[] {
  const { classes, claims } = world.observed;
  const names = (set.spec.volumeClaimTemplates ?? []).flatMap(({ metadata, spec }) => {
    const own = claims.filter(
      (claim) =>
        claim.metadata.namespace === namespace &&
        claim.metadata.name?.replace(/-\d+$/, '') === `${metadata.name}-${name}`,
    );
    if (own.length > 0) return own.map((claim) => claim.spec.storageClassName);
    return spec?.storageClassName ?? classes.filter(isDefault).map((each) => each.metadata.name);
  });
  return classes.filter(({ metadata }) => names.includes(metadata.name));
}

export const classUnencrypted = check({
  id: 'class-unencrypted',
  severity: 'risk',
  summary: 'A cloud StorageClass does not ask for encryption at rest',
  rule: {
    text: 'Some cloud providers encrypt a volume only if its StorageClass asks for it, or if the account does so by default. A volume cannot be encrypted after it is created.',
    source: "StorageClass parameters, in the documentation of the provider's CSI driver",
  },
  find(target) {
    const { name, namespace } = target;
    const found = classesInUse(target).find((each) => {
      const provider = PROVIDERS.get(each.provisioner);
      return provider !== undefined && !asksForEncryption(each, provider);
    });
    if (found === undefined) return null;
    const storageClass = found.metadata.name ?? '';
    const { asks, accountDefault, needsPassphrase } = PROVIDERS.get(found.provisioner)!;
    const [parameter, value] = Object.entries(asks)[0]!;
    const setting = `${value === null ? parameter : `${parameter}: "${value}"`}${needsPassphrase ? ' and a Secret with the passphrase' : ''}`;
    const ways = [
      fix(`create a copy of the StorageClass with the parameter ${setting}, and move the data to it`, [
        kubectl(undefined, 'get', 'sc', storageClass, '-o', 'yaml'),
        perdure(namespace, 'move', `sts/${name}`, '--storage-class', 'CLASS'),
      ]),
    ];
    if (accountDefault === undefined)
      return {
        says: reason(
          'ClassUnencrypted',
          { storageClass },
          (p) =>
            `StorageClass ${p.storageClass} does not ask for encryption, and its provider does not encrypt by default`,
        ),
        ways,
      };
    return {
      severity: 'note',
      says: reason(
        'ClassEncryptionUnknown',
        { storageClass, accountDefault },
        (p) =>
          `StorageClass ${p.storageClass} does not ask for encryption; its volumes are encrypted only if the account had ${p.accountDefault} turned on in this region, which Perdure cannot read`,
      ),
      ways,
    };
  },
});
