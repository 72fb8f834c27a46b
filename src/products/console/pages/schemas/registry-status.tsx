import type { JSX } from 'preact';
import { api, useLoad } from '../../api.ts';
import { hasStatus, registry } from '../../registry.ts';
import { useMayChange } from '../../server.ts';

/** Which changes the user may make to a subject or to the whole registry. */
export interface RegistryStatus {
  readonly mayRegister: boolean;
  readonly mayDelete: boolean;
  readonly mayConfigure: boolean;
  /** Why the registry rejects changes from all users. */
  readonly readOnlyReason: string | undefined;
  readonly isExternal: boolean;
}

/** Loads which changes the user may make. Allows none until the server has responded. */
export function useRegistryStatus(subject?: string): RegistryStatus {
  const mayChange = useMayChange();
  const { data } = useLoad(
    (signal) =>
      Promise.all([
        api.getRegistry(subject === undefined ? {} : { subject }, { signal }),
        registry.getMode(subject, signal).catch((error: unknown) => (hasStatus(error, 403) ? undefined : Promise.reject(error))),
      ]),
    [subject],
  );
  const [status, mode] = data ?? [];
  const isFrozen = mode?.startsWith('READONLY') === true;
  const isWritable = mayChange && status !== undefined && status.readOnlyReason === null && !isFrozen;
  const modeReason = isFrozen
    ? `The mode is ${mode}, so the registry rejects changes. To allow them, set the mode to READWRITE.`
    : mode === 'IMPORT'
      ? 'The mode is IMPORT, so the registry accepts only schemas with an id. After the import, set the mode to READWRITE.'
      : undefined;
  return {
    mayRegister: isWritable && status.allowed.register && mode !== 'IMPORT',
    mayDelete: isWritable && status.allowed.delete,
    mayConfigure: isWritable && status.allowed.configure,
    readOnlyReason: mayChange ? (status?.readOnlyReason ?? modeReason) : undefined,
    isExternal: status?.type === 'external',
  };
}

export function ReadOnlyNotice({ status: { readOnlyReason } }: { status: RegistryStatus }): JSX.Element | null {
  return readOnlyReason === undefined ? null : <p class="notice">{readOnlyReason}</p>;
}
