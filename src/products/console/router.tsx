import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useEffect, useState } from 'preact/hooks';
import { pathPrefix } from './connection/base-url.ts';

/** Path of the console on the server. All other paths in this file are relative to it, such as `/topics/orders`. */
const base = `${pathPrefix}/console`;

/** The view that is open: its path, and its options as query parameters. The URL contains both, so every view can be linked to. */
export interface Location {
  readonly path: string;
  readonly query: URLSearchParams;
}

/** Properties of a page: the parts of the path after the page name, such as `['orders', 'settings']` for `/topics/orders/settings`. */
export interface PageProps {
  readonly parts: readonly string[];
}

const listeners = new Set<() => void>();

function notify(): void {
  for (const listener of listeners) listener();
}

window.addEventListener('popstate', notify);

/** Opens another view. @param how.replace true to add no entry to the browser's history */
export function navigate(to: string, { replace = false }: { replace?: boolean } = {}): void {
  if (replace) history.replaceState(null, '', base + to);
  else history.pushState(null, '', base + to);
  notify();
}

export function currentLocation(): Location {
  const { pathname, search } = window.location;
  return { path: pathname.slice(base.length) || '/', query: new URLSearchParams(search) };
}

/** The current view. The component renders again when it changes. */
export function useLocation(): Location {
  const [location, update] = useState(currentLocation);
  useEffect(() => {
    const listener = () => update(currentLocation());
    listeners.add(listener);
    listener();
    return () => void listeners.delete(listener);
  }, []);
  return location;
}

/**
 * Returns a query parameter of the current view, and a function that changes the parameter. An empty value removes the parameter. Use this
 * hook instead of `useState` for state that a link to the view should contain, such as a filter.
 */
export function useParameter(name: string, initial = ''): [string, (value: string) => void] {
  const { query } = useLocation();
  const set = useCallback((value: string) => setParameters({ [name]: value === initial ? '' : value }), [name, initial]);
  return [query.get(name) ?? initial, set];
}

/** Changes query parameters of the current view. An empty value removes the parameter. */
export function setParameters(changes: Readonly<Record<string, string>>): void {
  const { path, query } = currentLocation();
  for (const [name, value] of Object.entries(changes)) {
    if (value === '') query.delete(name);
    else query.set(name, value);
  }
  const text = String(query);
  navigate(text === '' ? path : `${path}?${text}`, { replace: true });
}

/** Builds a path from its parts, which may contain any characters. */
export function pathOf(...parts: readonly (string | number)[]): string {
  return parts.map((part) => `/${encodeURIComponent(part)}`).join('');
}

export interface LinkProps {
  /** Path of the view, such as `/topics/orders`. */
  readonly to: string;
  readonly class?: string;
  readonly title?: string;
  readonly 'aria-current'?: 'page' | undefined;
  readonly 'aria-label'?: string;
  readonly children?: ComponentChildren;
}

/** A link to another view. */
export function Link({ to, ...attributes }: LinkProps): JSX.Element {
  const open = (event: MouseEvent) => {
    // The browser handles clicks that open a new tab.
    if (event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    navigate(to);
  };
  return <a {...attributes} href={base + to} onClick={open} />;
}
