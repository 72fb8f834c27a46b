import './shortcuts.css';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Icon } from '../icon.tsx';
import { lazy } from '../lazy.tsx';
import { CommandPalette, type PageLink } from './command-palette.tsx';

const ShortcutHelp = lazy(() => import('./shortcut-help.tsx').then((module) => module.ShortcutHelp));

const paletteKeys = /Mac|iPhone|iPad/.test(navigator.userAgent) ? '⌘K' : 'Ctrl+K';

/** The keyboard shortcuts of all pages, and the button that opens the command palette. */
export function Shortcuts({ pages }: { pages: readonly PageLink[] }): JSX.Element {
  const [shown, show] = useState<'palette' | 'help'>();
  useEffect(() => {
    const handle = (event: KeyboardEvent) => {
      const isPaletteKey = (event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k';
      const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
      // Other shortcuts are single keys. Ignore them while the user types in a text field.
      if (!isPaletteKey && (hasModifier || isTextControl(event.target))) return;
      if (document.querySelector('dialog[open]') !== null) return;
      if (isPaletteKey) show('palette');
      else if (event.key === '?') show('help');
      else if (event.key !== '/' || !focusSearch()) return;
      event.preventDefault();
    };
    window.addEventListener('keydown', handle);
    return () => window.removeEventListener('keydown', handle);
  }, []);
  const close = () => show(undefined);
  return (
    <>
      <button type="button" class="palette-button" onClick={() => show('palette')}>
        <Icon name="search" />
        Go to <kbd>{paletteKeys}</kbd>
      </button>
      {shown === 'palette' && <CommandPalette pages={pages} onClose={close} />}
      {shown === 'help' && <ShortcutHelp paletteKeys={paletteKeys} onClose={close} />}
    </>
  );
}

function isTextControl(target: EventTarget | null): boolean {
  return target instanceof Element && target.matches('input:not([type="checkbox"], [type="radio"]), textarea, select');
}

/** Moves the focus to the search field of the page. @returns whether the page has a search field */
function focusSearch(): boolean {
  const field = document.querySelector<HTMLInputElement>('main input[type="search"]');
  field?.focus();
  field?.select();
  return field !== null;
}
