import type { ImageEntry } from '../../images/entries.ts';
import { userOfImage } from '../../images/store/image-user.ts';
import { type ContainerSpec, RuntimeError, type StoredFiles } from '../runtime.ts';

const pairOf = (text: string): [string, string] => {
  const equals = text.indexOf('=');
  return equals < 0 ? [text, ''] : [text.slice(0, equals), text.slice(equals + 1)];
};

/**
 * Derives a container's command and user from a stored image. The pod can override the image's user. The user's groups
 * are looked up in the image. Throws RuntimeError for a user name that the image does not define.
 */
export function programOfImage(
  { config }: StoredFiles,
  spec: ContainerSpec,
  read: (path: string) => string | null,
): { readonly entry: ImageEntry; readonly spec: ContainerSpec } {
  const own = config.User ?? '';
  const usesImageUser = spec.runAsUser === undefined || (own !== '' && spec.runAsUser === spec.image.user);
  try {
    const user = userOfImage(usesImageUser ? own : String(spec.runAsUser), read);
    const env = Object.fromEntries((config.Env ?? []).map(pairOf));
    return {
      entry: {
        match: spec.image.image,
        command: config.Entrypoint ?? [],
        args: config.Cmd ?? [],
        env: { HOME: user.home, ...env },
        workingDir: config.WorkingDir || '/',
        ...(config.StopSignal ? { stopSignal: config.StopSignal } : {}),
      },
      spec: {
        ...spec,
        runAsUser: user.uid,
        runAsGroup: spec.runAsGroup ?? user.gid,
        supplementalGroups: [...new Set([...spec.supplementalGroups, ...user.groups])],
      },
    };
  } catch (error) {
    throw new RuntimeError('CreateContainerError', `failed to generate container spec: ${(error as Error).message}`);
  }
}
