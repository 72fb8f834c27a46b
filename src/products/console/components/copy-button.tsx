import type { JSX } from 'preact';
import { notify } from './toasts.tsx';

/** Copies text to the clipboard. Browsers offer no clipboard to pages on plain HTTP, except on localhost, so there is a fallback. */
async function copyText(text: string): Promise<void> {
  if (navigator.clipboard !== undefined) {
    await navigator.clipboard.writeText(text);
    return;
  }
  const area = document.createElement('textarea');
  area.value = text;
  (document.querySelector('dialog[open]') ?? document.body).append(area);
  area.select();
  document.execCommand('copy');
  area.remove();
}

export function CopyButton({ label, text }: { label: string; text(): string }): JSX.Element {
  const copy = () =>
    copyText(text()).then(
      () => notify('Copied.'),
      (error: Error) => notify(`Could not copy: ${error.message}`),
    );
  return (
    <button type="button" class="plain" onClick={copy}>
      {label}
    </button>
  );
}
