/** The version that users need. Must match `engines` in package.json. */
const supportedVersion = 26;
/**
 * Only a version below this one is refused, because we run the program on two older ones ourselves. The wheel, the jar and the executable
 * contain Node 24, and Wine runs only Node 22.
 */
const minimumVersion = [22, 19] as const;

/** Returns the required Node version if `version` is too old, otherwise undefined. @param version in the format of `process.version` */
export function requiredNodeVersion(version: string): string | undefined {
  const [major = 0, minor = 0] = version.replace(/^v/, '').split('.').map(Number);
  return major > minimumVersion[0] || (major === minimumVersion[0] && minor >= minimumVersion[1])
    ? undefined
    : `Node ${supportedVersion} or later`;
}
