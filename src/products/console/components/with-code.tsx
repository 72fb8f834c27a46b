import type { JSX } from 'preact';

/** Text in which backticks mark commands and names, as in the messages of the server. */
export function WithCode({ text }: { text: string }): JSX.Element {
  return <>{text.split('`').map((part, index) => (index % 2 === 1 ? <code key={part}>{part}</code> : part))}</>;
}
