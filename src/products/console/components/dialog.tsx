import type { ComponentChildren, JSX } from 'preact';
import { useContext, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ErrorNotice } from './error-notice.tsx';
import { CloseDialog } from './open-dialog.tsx';

export interface DialogProps {
  readonly title: string;
  /** Text of the button that submits the form, such as `Create topic`. */
  readonly action: string;
  readonly isDangerous?: boolean;
  readonly isWide?: boolean;
  /** False while the form is incomplete. */
  readonly isComplete?: boolean;
  /**
   * Applies the change. The dialog stays open and shows the error if the promise rejects. Otherwise, it closes.
   * @param signal aborted when the dialog closes, for example with Cancel
   */
  submit(signal: AbortSignal): Promise<unknown>;
  /**
   * Called when the dialog closes. If this callback is missing, the user cannot close the dialog, and it stays open until `submit`
   * succeeds.
   */
  onClose?(): void;
  /** The form fields. For a change that cannot be undone, first say what will happen. */
  readonly children: ComponentChildren;
}

/** A dialog with a form that changes something. Escape closes it, after a question if that would discard input. */
export function Dialog(props: DialogProps): JSX.Element {
  const { title, action, isDangerous = false, isWide = false, isComplete = true, submit, children } = props;
  const closeOpened = useContext(CloseDialog);
  const onClose = props.onClose ?? closeOpened;
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  const [error, setError] = useState<Error>();
  const [isBusy, setBusy] = useState(false);
  // Keep these flags outside the state, because a second event can arrive before the next render.
  const [form] = useState(() => ({ closing: new AbortController(), isRunning: false, isEdited: false }));
  useLayoutEffect(() => {
    const dialog = element.current!;
    dialog.showModal();
    return () => {
      form.closing.abort();
      // Close the element before it is removed, so that the browser returns the focus.
      dialog.close();
    };
  }, []);
  const run = async (event: Event) => {
    event.preventDefault();
    if (form.isRunning) return;
    const { signal } = form.closing;
    form.isRunning = true;
    setBusy(true);
    setError(undefined);
    try {
      await submit(signal);
      if (!signal.aborted) onClose?.();
    } catch (thrown) {
      // Do not show an AbortError. It means that the user has closed a browser dialog, such as the dialog for saving a file.
      if ((thrown as Error).name !== 'AbortError') setError(thrown as Error);
      form.isRunning = false;
      setBusy(false);
    }
  };
  const keepOpen = (event: KeyboardEvent) => {
    if (event.key !== 'Escape' || event.defaultPrevented) return;
    // The input of a dangerous dialog only confirms its action, so there is nothing to lose.
    if (form.isEdited && !isDangerous && onClose !== undefined && !window.confirm('Discard your input?')) event.preventDefault();
  };
  // Reopen a dialog that must stay open, because browsers close it on the second Escape even if the event is canceled.
  const close = onClose ?? (() => element.current!.showModal());
  return (
    <dialog
      ref={element}
      class={isWide ? 'wide' : ''}
      aria-labelledby={id}
      onClose={() => form.closing.signal.aborted || close()}
      onKeyDown={keepOpen}
      onCancel={(event) => onClose === undefined && event.preventDefault()}
    >
      <form onSubmit={run} onInput={() => (form.isEdited = true)}>
        <h2 id={id}>{title}</h2>
        {children}
        <ErrorNotice error={error} />
        <div class="buttons">
          {onClose !== undefined && (
            <button type="button" onClick={onClose}>
              Cancel
            </button>
          )}
          <button
            type="submit"
            class={isDangerous ? 'primary danger' : 'primary'}
            disabled={isBusy || !isComplete}
            // Ignore the second click of a double click. It would confirm the next step, which the user has not seen yet.
            onClick={(event) => event.detail > 1 && event.preventDefault()}
          >
            {action}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/**
 * Holds the state of a dialog that can change the page's data. The state is undefined while the dialog is closed.
 * @param reload called when the dialog closes
 */
export function useDialog<State>(reload: () => void): [state: State | undefined, open: (state: State) => void, close: () => void] {
  const [state, setState] = useState<State>();
  const close = () => {
    setState(undefined);
    reload();
  };
  return [state, setState, close];
}
