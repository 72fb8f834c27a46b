import type { ComponentChildren, JSX } from 'preact';
import { useContext, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Attempt, Attempts } from './attempts.ts';
import { ErrorNotice } from './error-notice.tsx';
import { CloseDialog } from './open-dialog.tsx';

/**
 * Applies the change of a dialog.
 * @param signal aborted when the dialog closes, for example with Cancel
 * @param attempt wraps a request that the broker would refuse the second time
 */
export type Submit = (signal: AbortSignal, attempt: Attempt) => Promise<unknown>;

export interface DialogProps {
  readonly title: string;
  /** Text of the button that submits the form, such as `Create topic`. */
  readonly action: string;
  readonly isDangerous?: boolean;
  readonly isWide?: boolean;
  /** False while the form is incomplete. */
  readonly isComplete?: boolean;
  /** The dialog stays open and shows the error if the promise rejects. Otherwise, it closes. */
  readonly submit: Submit;
  /** The form fields. For a change that cannot be undone, first say what will happen. */
  readonly children: ComponentChildren;
}

/**
 * A dialog with a form that changes something. Open it with `openDialog`; otherwise the user cannot close it, and it stays until `submit`
 * succeeds. Escape closes it, after a question if that would discard input.
 */
export function Dialog(props: DialogProps): JSX.Element {
  const { title, action, isDangerous = false, isWide = false, isComplete = true, submit, children } = props;
  const onClose = useContext(CloseDialog);
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  const [error, setError] = useState<Error>();
  const [isBusy, setBusy] = useState(false);
  // Keep these flags outside the state, because a second event can arrive before the next render.
  const [form] = useState(() => ({ closing: new AbortController(), isRunning: false, isEdited: false, attempts: new Attempts() }));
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
      await submit(signal, form.attempts.attempt);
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
      <form onSubmit={run} onInput={() => Object.assign(form, { isEdited: true, attempts: new Attempts() })}>
        <h2 id={id}>{title}</h2>
        {children}
        <ErrorNotice error={error} />
        {error !== undefined && form.attempts.isUncertain && (
          <p class="muted">A response was lost, so the change may have been made. A retry does not make it twice.</p>
        )}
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
