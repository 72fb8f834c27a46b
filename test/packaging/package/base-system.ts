/** Root directories that contain only the base packages of Debian or Ubuntu. They need root and mmdebstrap. */
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runSuccessfully } from '../../support/processes.ts';

/** The systems on which the single executable must start without another package. */
export const baseSystems = [
  { name: 'Debian 12', vendor: 'debian', suite: 'bookworm' },
  { name: 'Ubuntu 22.04', vendor: 'ubuntu', suite: 'jammy' },
  { name: 'Ubuntu 24.04', vendor: 'ubuntu', suite: 'noble' },
] as const;

type BaseSystem = (typeof baseSystems)[number];

/** Installs the required packages and apt from the vendor's archive, in a new directory below `folder`. Returns that directory. */
export async function installBaseSystem({ vendor, suite }: BaseSystem, folder: string): Promise<string> {
  // Name apt, because Ubuntu does not mark it as required. Every installation has it, and with it libstdc++.
  const root = await bootstrap(suite, folder, '--variant=minbase', '--include=apt', `--keyring=${await findKeyring(vendor, folder)}`);
  // No package has this file. The installer or the container engine writes it.
  writeFileSync(join(root, 'etc', 'hosts'), '127.0.0.1 localhost\n');
  return root;
}

/** Returns the start of a command that runs a program in a root directory. Its mounts end with the program. */
export function inRoot(root: string): [string, ...string[]] {
  const script = 'mount --rbind /proc "$0/proc"; mount --rbind /dev "$0/dev"; exec chroot "$0" env -i "$@"';
  return ['unshare', '--mount', 'sh', '-ec', script, root];
}

async function findKeyring(vendor: BaseSystem['vendor'], folder: string): Promise<string> {
  const path = `/usr/share/keyrings/${vendor}-archive-keyring.gpg`;
  if (vendor === 'debian' || existsSync(path)) return path;
  // Take Ubuntu's keys from Debian 13, because Debian 12 has no package with them.
  return join(await bootstrap('trixie', folder, '--variant=extract', '--include=ubuntu-archive-keyring'), path);
}

async function bootstrap(suite: string, folder: string, ...options: string[]): Promise<string> {
  const root = mkdtempSync(join(folder, `${suite}-`));
  // Use a mount namespace, so that a killed mmdebstrap leaves no mount of /dev in a directory that the test deletes.
  const command = ['--mount', 'mmdebstrap', '--mode=root', '--aptopt=APT::Sandbox::User "root"', ...options, suite, root];
  await runSuccessfully('unshare', command, { timeoutMs: 500_000 });
  return root;
}
