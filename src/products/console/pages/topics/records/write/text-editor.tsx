import './write.css';
import type { JSX } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import { compactJson, indentJson } from '#text';
import type { FieldAttributes } from '../../../../components/field.tsx';
import { findSyntaxError } from './json-syntax.ts';

/** Characters on each side of an error that the editor quotes. */
const context = 30;

export interface TextEditorProps {
  readonly field: FieldAttributes;
  readonly text: string;
  readonly isJson: boolean;
  readonly rows: number;
  readonly autofocus?: boolean;
  readonly placeholder?: string | undefined;
  onChange(text: string): void;
}

/** A text area that can format JSON, and shows where its first syntax error is. The `Field` around it shows the message. */
export function TextEditor({ field, text, isJson, onChange, ...attributes }: TextEditorProps): JSX.Element {
  const area = useRef<HTMLTextAreaElement>(null);
  const error = useMemo(() => (isJson ? findSyntaxError(text) : undefined), [isJson, text]);
  const { offset = 0, length = 0 } = error ?? {};
  const end = offset + Math.min(length, context);
  const goToError = () => {
    // Set the cursor before focusing the field, because browsers scroll to the cursor when a field gets the focus.
    area.current!.setSelectionRange(offset, offset);
    area.current!.focus();
    area.current!.setSelectionRange(offset, offset + length);
  };
  return (
    <div class="text-editor">
      <textarea
        {...field}
        {...attributes}
        ref={area}
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
      {isJson && (
        <div>
          <button type="button" class="plain" disabled={error !== undefined} onClick={() => onChange(indentJson(text))}>
            Format
          </button>
          <button type="button" class="plain" disabled={error !== undefined} onClick={() => onChange(compactJson(text))}>
            Compact
          </button>
          {error !== undefined && text.trim() !== '' && (
            <>
              <button type="button" class="plain" onClick={goToError}>
                Go to the error
              </button>
              <code>
                {text.slice(Math.max(0, offset - context), offset)}
                <span class="wrong">{text.slice(offset, end) || '\u00a0'}</span>
                {text.slice(end, end + context)}
              </code>
            </>
          )}
        </div>
      )}
    </div>
  );
}
