import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { ErrorNotice } from './error-notice.tsx';

export interface DialogProps {
  readonly title: string;
  /** Text of the button that submits the form, such as `Create topic`. */
  readonly action: string;
  readonly isDangerous?: boolean;
  readonly isWide?: boolean;
  /** False while the form is incomplete. */
  readonly isComplete?: boolean;
  /** Applies the change. The dialog stays open and shows the error if the promise rejects. Otherwise, it closes. */
  submit(): Promise<unknown>;
  /**
   * Called when the dialog closes. If this callback is missing, the user cannot close the dialog, and it stays open until `submit`
   * succeeds.
   */
  onClose?(): void;
  /** The form fields. For a change that cannot be undone, first say what will happen. */
  readonly children: ComponentChildren;
}

/** A dialog with a form that changes something. Escape closes it. */
export function Dialog(props: DialogProps): JSX.Element {
  const { title, action, isDangerous = false, isWide = false, isComplete = true, submit, onClose, children } = props;
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  const [error, setError] = useState<Error>();
  const [isBusy, setBusy] = useState(false);
  useEffect(() => element.current!.showModal(), []);
  const run = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setError(undefined);
    try {
      await submit();
      onClose?.();
    } catch (thrown) {
      // Do not show an AbortError. It means that the user has closed a browser dialog, such as the dialog for saving a file.
      if ((thrown as Error).name !== 'AbortError') setError(thrown as Error);
      setBusy(false);
    }
  };
  // Reopen a dialog that must stay open, because browsers close it on the second Escape even if the event is canceled.
  const close = onClose ?? (() => element.current!.showModal());
  return (
    <dialog
      ref={element}
      class={isWide ? 'wide' : ''}
      aria-labelledby={id}
      onClose={close}
      onCancel={(event) => onClose === undefined && event.preventDefault()}
    >
      <form onSubmit={run}>
        <h2 id={id}>{title}</h2>
        {children}
        <ErrorNotice error={error} />
        <div class="buttons">
          {onClose !== undefined && (
            <button type="button" onClick={onClose}>
              Cancel
            </button>
          )}
          <button type="submit" class={isDangerous ? 'primary danger' : 'primary'} disabled={isBusy || !isComplete}>
            {action}
          </button>
        </div>
      </form>
    </dialog>
  );
}
