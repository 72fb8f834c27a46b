import type { ComponentChildren, JSX } from 'preact';
import { useEffect } from 'preact/hooks';

export interface PageHeaderProps {
  readonly title: string;
  /** Links to the pages above this one. */
  readonly breadcrumb?: ComponentChildren;
  /** Shown next to the title, such as the state of a group. */
  readonly badge?: ComponentChildren;
  /** Buttons on the right. */
  readonly children?: ComponentChildren;
}

/** The title of a page, which also becomes the title of the browser tab. */
export function PageHeader({ title, breadcrumb, badge, children }: PageHeaderProps): JSX.Element {
  useEffect(() => {
    document.title = `${title} - kafka-lite-cluster`;
  }, [title]);
  return (
    <div class="page-header">
      {breadcrumb !== undefined && <div class="breadcrumb">{breadcrumb}</div>}
      <h1>{title}</h1>
      {badge}
      <div class="actions">{children}</div>
    </div>
  );
}
