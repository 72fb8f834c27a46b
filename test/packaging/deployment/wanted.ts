/** Overlay mounts and network namespaces need root on Linux. */
export const canMakeNamespaces = process.platform === 'linux' && process.getuid?.() === 0;
