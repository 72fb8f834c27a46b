import type { ComponentType, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { notify } from './toasts.tsx';

/** Creates a component whose code is loaded when it first appears, such as a dialog. Nothing is shown in the meantime. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): (props: Props) => JSX.Element | null {
  let loaded: ComponentType<Props> | undefined;
  return function Lazy(props: Props) {
    const [Component, setComponent] = useState<ComponentType<Props> | undefined>(() => loaded);
    useEffect(() => {
      if (Component !== undefined) return;
      load().then(
        (component) => {
          loaded = component;
          setComponent(() => component);
        },
        () => notify('Could not load this part of the page, because the broker does not respond. Reload the page.'),
      );
    }, []);
    return Component === undefined ? null : <Component {...props} />;
  };
}
