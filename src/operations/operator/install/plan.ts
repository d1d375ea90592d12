import type { JsonRecord } from '../../../base/json.ts';
import { OperationError } from '../../base/context.ts';
import { compare } from '../../databases/upgrade-paths.ts';
import { type ImageSource, type Installation, type InstallationRecord, refuseForeign } from './installation.ts';
import { mergeValues } from './values.ts';

const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

export interface InstallRequest {
  /** The version of this package, whose CRDs and manifests are applied. */
  readonly version: string;
  /** Default: the namespace of the existing installation, or else `perdure`. */
  readonly namespace?: string | undefined;
  /** Default: the source of the existing installation. */
  readonly source?: ImageSource | undefined;
  /** The Helm chart's values, except `image`. They are merged into the installation's values. */
  readonly values?: JsonRecord | undefined;
  /**
   * Adopt an operator that was installed from manifests. An operator that belongs to a Helm release is never adopted.
   */
  readonly takeOver?: boolean | undefined;
  readonly allowDowngrade?: boolean | undefined;
}

function checkSource({ image, baseImage, push, resticImage, plainHttp }: ImageSource): void {
  if (push !== undefined && baseImage === undefined)
    throw new OperationError('--push needs --base-image, an image with Node.js such as node:22-slim');
  if (push === undefined && (resticImage !== undefined || plainHttp))
    throw new OperationError(`${plainHttp ? '--plain-http' : '--restic-image'} needs --push`);
  if (push === undefined && image !== undefined && baseImage !== undefined)
    throw new OperationError('use either --image or --base-image');
  if ([image, baseImage, push, resticImage].some((name) => name !== undefined && !/^\S+$/.test(name)))
    throw new OperationError('an image name is empty or has a space, perhaps because a shell variable is unset');
  if (image === undefined && baseImage === undefined)
    throw new OperationError(
      [
        "choose where the operator's code comes from:",
        '  --base-image node:22-slim                     run that image, and load the package from ConfigMaps',
        '  --base-image node:22-slim --push REPOSITORY   assemble an image, and push it to your registry',
        '  --image IMAGE                                 run an image that has Perdure',
      ].join('\n'),
    );
}

function checkVersion(verb: string, request: InstallRequest, before: InstallationRecord, isNewSource: boolean): void {
  const { version, allowDowngrade } = request;
  if (before.version === version) return;
  if (verb === 'install')
    throw new OperationError(`version ${before.version} is installed, not ${version}. Use "perdure operator upgrade"`);
  if (compare(version, before.version) < 0 && !allowDowngrade)
    throw new OperationError(
      `version ${before.version} is installed, and the CRDs of ${version} would drop its newer fields. To continue, pass --allow-downgrade`,
    );
  if (!isNewSource && before.source.baseImage === undefined)
    throw new OperationError(`the operator runs ${before.source.image}. Name the image of ${version} with --image`);
}

/**
 * Plans the installation from the request and the existing installation.
 * @throws OperationError if the request is refused
 */
export function planInstallation(
  verb: 'install' | 'upgrade',
  request: InstallRequest,
  found: Installation,
): InstallationRecord {
  if (found.by !== 'manifests' || !request.takeOver) refuseForeign(found, 'upgrade');
  if (found.by === 'none' && verb === 'upgrade')
    throw new OperationError('the operator is not installed. Use "perdure operator install"');
  const before = found.by === 'perdure' ? found : undefined;
  const present = 'namespace' in found ? found.namespace : undefined;
  const { version, namespace = present ?? 'perdure' } = request;
  if (!NAMESPACE.test(namespace)) throw new OperationError(`"${namespace}" is not a valid name for a namespace`);
  if (present !== undefined && present !== namespace)
    throw new OperationError(`the operator is in namespace ${present}. Omit --namespace, or uninstall it first`);
  const given = Object.entries(request.source ?? {}).filter(([, value]) => value !== undefined);
  const source: ImageSource = given.length > 0 ? Object.fromEntries(given) : (before?.source ?? {});
  checkSource(source);
  if (before !== undefined) checkVersion(verb, request, before, given.length > 0);
  return { namespace, version, source, values: mergeValues(before?.values ?? {}, request.values ?? {}) };
}
