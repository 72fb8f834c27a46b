/** Minimum Node version. Must match `engines` in package.json. */
const minimumVersion = [22, 19] as const;

/** Returns the required Node version if `version` is too old, otherwise undefined. @param version in the format of `process.version` */
export function requiredNodeVersion(version: string): string | undefined {
  const [major = 0, minor = 0] = version.replace(/^v/, '').split('.').map(Number);
  return major > minimumVersion[0] || (major === minimumVersion[0] && minor >= minimumVersion[1])
    ? undefined
    : `Node ${minimumVersion.join('.')} or later`;
}
