import type { JSX } from 'preact';

/** Warns before a password crosses the network without HTTPS. */
export function EncryptionWarning(): JSX.Element | null {
  if (window.isSecureContext) return null;
  return (
    <div class="notice warning">
      This page does not use HTTPS, so others on the network can read the password. Open the console with https://.
    </div>
  );
}
