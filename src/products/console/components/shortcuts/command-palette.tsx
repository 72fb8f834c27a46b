import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { api, useLoad } from '../../api.ts';
import { navigate, pathOf } from '../../router.tsx';
import { LoadResult } from '../load-result.tsx';
import { LongName } from '../long-name.tsx';

/** A page of the console. */
export interface PageLink {
  readonly name: string;
  readonly title: string;
}

interface Target {
  readonly kind: 'Page' | 'Topic' | 'Group';
  readonly name: string;
  readonly to: string;
}

const maxTopics = 8;
const maxGroups = 5;

/** Finds pages, topics and groups by a part of their name, and opens the selected one. */
export function CommandPalette({ pages, onClose }: { pages: readonly PageLink[]; onClose(): void }): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const [text, setText] = useState('');
  const [selected, setSelected] = useState(0);
  // Use a layout effect, so that the dialog has the focus before the next key press.
  useLayoutEffect(() => element.current!.showModal(), []);
  /** Whether the user has pressed Enter before the results arrived. */
  const [isEntered, setEntered] = useState(false);
  const { data: found, error, reload } = useLoad((signal) => findTargets(text, signal), [text]);
  const all: Target[] = [...pages.map(({ name, title }) => ({ kind: 'Page' as const, name: title, to: pathOf(name) })), ...(found ?? [])];
  const targets = all.filter(({ name }) => name.toLowerCase().includes(text.toLowerCase()));
  const current = Math.min(selected, targets.length - 1);
  const open = (target: Target | undefined) => {
    if (target === undefined) return;
    element.current!.close();
    navigate(target.to);
  };
  const handleKey = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined) setSelected((current + step + targets.length) % targets.length);
    else if (event.key === 'Enter') setEntered(true);
    else return;
    event.preventDefault();
  };
  useLayoutEffect(() => {
    if (isEntered) open(targets[current]);
  }, [isEntered, found]);
  useEffect(() => element.current!.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' }), [current]);
  return (
    <dialog ref={element} class="palette" aria-label="Go to" onClose={onClose}>
      <input
        role="combobox"
        aria-label="Name of a topic, a group or a page"
        aria-expanded={targets.length > 0}
        aria-controls="palette-targets"
        aria-activedescendant={targets.length > 0 ? `palette-target-${current}` : undefined}
        aria-autocomplete="list"
        autocomplete="off"
        placeholder="Go to a topic, a group or a page"
        value={text}
        onInput={({ currentTarget }) => {
          setText(currentTarget.value);
          setSelected(0);
          setEntered(false);
        }}
        onKeyDown={handleKey}
      />
      <div id="palette-targets" role="listbox" aria-label="Results">
        {targets.map((target, index) => (
          // biome-ignore lint/a11y/useKeyWithClickEvents: the keys are handled by the text field, which keeps the focus
          // biome-ignore lint/a11y/useFocusableInteractive: as above
          <div key={target.to} id={`palette-target-${index}`} role="option" aria-selected={index === current} onClick={() => open(target)}>
            <LongName name={target.name} />
            <span class="muted">{target.kind}</span>
          </div>
        ))}
      </div>
      <LoadResult
        data={found}
        error={error}
        retry={reload}
        what="topics and groups"
        empty={targets.length === 0 && <p class="muted">No topic, group or page matches.</p>}
      />
    </dialog>
  );
}

async function findTargets(search: string, signal: AbortSignal): Promise<Target[]> {
  const [{ topics }, { groups }] = await Promise.all([
    api.listTopics({ search, sort: 'match', limit: maxTopics }, { signal }),
    api.listGroups({ search, sort: 'match', limit: maxGroups }, { signal }),
  ]);
  return [
    ...topics.map(({ name }): Target => ({ kind: 'Topic', name, to: pathOf('topics', name) })),
    ...groups.map(({ group }): Target => ({ kind: 'Group', name: group, to: pathOf('groups', group) })),
  ];
}
