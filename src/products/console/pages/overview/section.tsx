import type { ComponentChildren, JSX } from 'preact';

/** A part of the overview. @param action a link or a control next to the title */
export function Section({
  title,
  action,
  children,
}: {
  title: string;
  action: ComponentChildren;
  children: ComponentChildren;
}): JSX.Element {
  return (
    <div>
      <div class="overview-heading">
        <h2>{title}</h2>
        {action}
      </div>
      {children}
    </div>
  );
}
