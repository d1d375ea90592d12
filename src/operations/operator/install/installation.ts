import { type JsonRecord, parsedObject } from '../../../base/json.ts';
import type { Client } from '../../../client/client.ts';
import { CLUSTER_ROLE_BINDINGS, CLUSTER_ROLES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { VALIDATING, WEBHOOK, webhooksOf } from '../configuration.ts';

/**
 * The annotation that records an installation. It is on the ClusterRole, which is created first and deleted last, so
 * the record still exists after an interrupted install or uninstall.
 */
export const RECORD_ANNOTATION = 'perdure.dev/installation';
/** Only `perdure up` creates this ClusterRole. A cluster that has it runs the controllers without an operator. */
const BUILT_IN_ROLE = 'system:perdure:view-datapolicies';

/**
 * Where the operator's code comes from. There are three choices: `image` alone, `baseImage` alone, and `baseImage` with
 * `push`.
 */
export interface ImageSource {
  /** An image that has Perdure. With `push`: the name by which the nodes pull the pushed image. */
  readonly image?: string | undefined;
  /** An image that has Node.js. Without `push`, pods run this image and load the package from ConfigMaps. */
  readonly baseImage?: string | undefined;
  /** The repository for the image that is assembled from `baseImage` and the package. */
  readonly push?: string | undefined;
  /** With `push`: an image to copy restic from. */
  readonly resticImage?: string | undefined;
  /** With `push`: connect to the registry without TLS. */
  readonly plainHttp?: boolean | undefined;
}

export interface InstallationRecord {
  readonly namespace: string;
  readonly version: string;
  readonly source: ImageSource;
  /** Only the values that the user set, so that all other values follow the defaults of later releases. */
  readonly values: JsonRecord;
}

export type Installation =
  | { readonly by: 'none' | 'built-in' }
  | ({ readonly by: 'perdure' } & InstallationRecord)
  | { readonly by: 'helm'; readonly namespace: string; readonly release: string }
  /** Installed by kubectl, or by a tool such as Argo CD that renders the chart. */
  | { readonly by: 'manifests'; readonly namespace: string | undefined };

export const hasBuiltInControllers = async (client: Client): Promise<boolean> =>
  (await client.get(CLUSTER_ROLES, BUILT_IN_ROLE).catch(nullIfMissing).catch(unlessForbidden)) !== null;

export const helmReleaseOf = (object: KubeObject | null): string | undefined =>
  object?.metadata.annotations?.['meta.helm.sh/release-name'];

/**
 * Finds out whether the operator is installed, and by which tool. A cluster has at most one installation, because the
 * operator's cluster-scoped objects have fixed names.
 */
export async function readInstallation(client: Client): Promise<Installation> {
  const found = await Promise.all(
    [CLUSTER_ROLES, CLUSTER_ROLE_BINDINGS, VALIDATING].map((resource) =>
      client.get<KubeObject>(resource, WEBHOOK).catch(nullIfMissing),
    ),
  );
  const [role, binding, configuration] = found;
  const byHelm = found.find(helmReleaseOf);
  if (byHelm) {
    const namespace = byHelm.metadata.annotations?.['meta.helm.sh/release-namespace'] ?? '';
    return { by: 'helm', namespace, release: helmReleaseOf(byHelm)! };
  }
  const record = parsedObject<InstallationRecord>(role?.metadata.annotations?.[RECORD_ANNOTATION] ?? null);
  const { namespace, version, source = {}, values = {} } = record ?? {};
  if (namespace && version) return { by: 'perdure', namespace, version, source, values };
  if (found.every((each) => each === null)) return { by: (await hasBuiltInControllers(client)) ? 'built-in' : 'none' };
  const [webhook] = webhooksOf(configuration ?? undefined);
  return { by: 'manifests', namespace: binding?.subjects?.[0]?.namespace ?? webhook?.clientConfig.service?.namespace };
}

/** @throws OperationError if something other than `perdure operator install` manages the operator */
export function refuseForeign(installation: Installation, verb: 'upgrade' | 'uninstall'): void {
  if (installation.by === 'built-in')
    throw new OperationError('this cluster is a Perdure, which has the controllers built in and needs no operator');
  if (installation.by === 'helm') {
    const { release, namespace } = installation;
    throw new OperationError(
      `the operator belongs to the Helm release ${release} in namespace ${namespace}; nothing was changed. Use "helm ${verb}"${verb === 'upgrade' ? ', or uninstall the release first' : ''}`,
    );
  }
  if (installation.by === 'manifests')
    throw new OperationError(
      `the operator was installed from manifests; nothing was changed. Use the tool that applied them, or adopt it with "perdure operator install --take-over"`,
    );
}
