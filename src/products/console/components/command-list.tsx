import './command-list.css';
import type { JSX } from 'preact';
import { CopyButton } from './copy-button.tsx';

export interface CommandListProps {
  readonly commands: readonly { readonly title: string; readonly command: string }[];
  /** Whether the commands are alternatives, and not steps. */
  readonly areAlternatives?: boolean;
}

/** Commands to paste into a terminal, each with a title. */
export function CommandList({ commands, areAlternatives = false }: CommandListProps): JSX.Element {
  return (
    <ol class={areAlternatives ? 'alternatives' : ''}>
      {commands.map(({ title, command }) => (
        <li key={title}>
          {title}
          <div class="command">
            <code>{command}</code>
            <CopyButton label="Copy" text={() => command} />
          </div>
        </li>
      ))}
    </ol>
  );
}
