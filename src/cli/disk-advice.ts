import { DiskError } from '#platform';

const permissionAdvice = 'Correct the permissions, or run the command as a user who has access.';
const adviceByErrorCode: Readonly<Record<string, string>> = {
  EACCES: permissionAdvice,
  EPERM: permissionAdvice,
  EROFS: 'Check the disk for errors, and mount it read-write.',
  EIO: 'The disk has failed. If it holds the data of a broker, see docs/operating/lost-disks.md.',
};

/** Returns the message of an error as a sentence. Adds the fix for a DiskError, unless its message says enough. */
export function withDiskAdvice(error: Error): string {
  const advice = adviseOnDiskError(error);
  return `${error.message.replace(/\.?$/, '.')}${advice === undefined ? '' : ` ${advice}`}`;
}

/** The fix for a DiskError, by its code. Undefined for other codes and other errors. */
export function adviseOnDiskError(error: Error): string | undefined {
  return error instanceof DiskError ? adviceByErrorCode[error.code] : undefined;
}
