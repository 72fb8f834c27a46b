import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

const durationMs = 6_000;

let nextId = 0;
let show: (text: string) => void = () => {};

/** Shows a short message for a few seconds, for example after a change: `Created topic orders.` */
export function notify(text: string): void {
  show(text);
}

export function Toasts(): JSX.Element {
  const [messages, update] = useState<readonly { id: number; text: string }[]>([]);
  useEffect(() => {
    show = (text) => {
      const id = nextId++;
      update((previous) => [...previous, { id, text }]);
      setTimeout(() => update((previous) => previous.filter((each) => each.id !== id)), durationMs);
    };
  }, []);
  return (
    <div class="toasts" role="status">
      {messages.map(({ id, text }) => (
        <div class="toast" key={id}>
          {text}
        </div>
      ))}
    </div>
  );
}
