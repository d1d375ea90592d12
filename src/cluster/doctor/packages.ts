const INSTALL = {
  apt: 'sudo apt install',
  dnf: 'sudo dnf install',
  zypper: 'sudo zypper install',
  pacman: 'sudo pacman -S',
  apk: 'sudo apk add',
} as const;

export type PackageManager = keyof typeof INSTALL;
export const PACKAGE_MANAGERS = Object.keys(INSTALL) as readonly PackageManager[];

/**
 * The package that provides each program that Perdure runs. If a package manager has no entry, the Debian (`apt`) name
 * is used.
 */
const PACKAGES: Readonly<Record<string, { readonly apt: string } & Partial<Record<PackageManager, string>>>> = {
  ip: { apt: 'iproute2', dnf: 'iproute' },
  nsenter: { apt: 'util-linux' },
  nft: { apt: 'nftables' },
  'mkfs.ext4': { apt: 'e2fsprogs' },
  losetup: { apt: 'mount', dnf: 'util-linux', zypper: 'util-linux', pacman: 'util-linux', apk: 'losetup' },
  newuidmap: { apt: 'uidmap', dnf: 'shadow-utils', zypper: 'shadow', pacman: 'shadow', apk: 'shadow-subids' },
};

export const PROGRAMS: readonly string[] = Object.keys(PACKAGES);

/**
 * Returns the command that installs these programs. The list is empty if there is nothing to install. It is also empty
 * for an unknown package manager.
 */
export function installCommands(programs: readonly string[], manager: PackageManager | null): string[] {
  if (programs.length === 0 || manager === null) return [];
  const packages = new Set(programs.map((program) => PACKAGES[program]?.[manager] ?? PACKAGES[program]?.apt));
  return [`${INSTALL[manager]} ${[...packages].join(' ')}`];
}
