import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';

/** Shows all keyboard shortcuts. */
export function ShortcutHelp({ paletteKeys, onClose }: { paletteKeys: string; onClose(): void }): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  useEffect(() => element.current!.showModal(), []);
  const shortcuts = [
    { keys: paletteKeys, effect: 'Go to a topic, a group or a page' },
    { keys: '/', effect: 'Search this page' },
    { keys: '?', effect: 'Show keyboard shortcuts' },
    { keys: 'Escape', effect: 'Close a dialog' },
  ];
  return (
    <dialog ref={element} class="shortcut-help" aria-labelledby="shortcut-help" onClose={onClose}>
      <form method="dialog">
        <h2 id="shortcut-help">Keyboard shortcuts</h2>
        <dl>
          {shortcuts.map(({ keys, effect }) => (
            <div key={keys}>
              <dt>
                <kbd>{keys}</kbd>
              </dt>
              <dd>{effect}</dd>
            </div>
          ))}
        </dl>
        <div class="buttons">
          <button type="submit">Close</button>
        </div>
      </form>
    </dialog>
  );
}
