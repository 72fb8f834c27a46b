import { createContext, type JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { useLocation } from '../router.tsx';

/** Closes the dialog that `openDialog` has opened. */
export const CloseDialog = createContext<(() => void) | undefined>(undefined);

interface Opened {
  readonly dialog: JSX.Element;
  readonly onClosed: (() => void) | undefined;
}

let show: (opened: Opened) => void = () => {};

/**
 * Opens a dialog. It is rendered outside the page, so it keeps the props with which it opened: a page that reloads its data can neither
 * change the dialog's target nor remove the dialog.
 * @param onClosed reloads the page's data
 */
export function openDialog(dialog: JSX.Element, onClosed?: () => void): void {
  show({ dialog, onClosed });
}

/** Renders the dialog of `openDialog`, until it closes or the user goes to another page. */
export function OpenedDialog(): JSX.Element | null {
  const [opened, setOpened] = useState<Opened>();
  const { path } = useLocation();
  show = setOpened;
  useLayoutEffect(() => () => setOpened(undefined), [path]);
  if (opened === undefined) return null;
  const close = () => {
    setOpened(undefined);
    opened.onClosed?.();
  };
  return (
    <CloseDialog.Provider key={opened} value={close}>
      {opened.dialog}
    </CloseDialog.Provider>
  );
}
