import './lazy-table.css';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { type Column, ColumnTitles, type DataTableProps } from '../data-table.tsx';
import type { LazyRows } from './use-lazy-rows.ts';
import { useRowsInView } from './use-rows-in-view.ts';

/** Minimum width of a column without a fixed width. On a narrow screen, the table scrolls. */
const minFlexibleWidth = 160;

export interface LazyColumn<Row> extends Column<Row> {
  /** Width of the column, in pixels or as a percentage of the table. Columns without a width share the remaining space. */
  readonly width?: number | `${number}%`;
  /** Minimum width of the table in pixels. In a narrower table, the column is hidden. */
  readonly minTableWidth?: number;
}

export interface LazyTableProps<Row> extends Omit<DataTableProps<Row>, 'rows' | 'columns'> {
  readonly columns: readonly LazyColumn<Row>[];
  readonly rows: LazyRows<Row>;
  /** Height of a row in pixels. It must match the style sheet. Default: the height in lazy-table.css. */
  readonly rowHeight?: number;
  /** The key of the highlighted row. */
  readonly current?: string | undefined;
  /** Whether the last row remains in view when rows are added. */
  readonly isFollowing?: boolean;
  /** Called when the user scrolls up, or down to the last row. */
  onScroll?(isAtEnd: boolean): void;
}

/** A table for lists of any length. It has a scroll bar for the whole list, but renders only the rows in view. */
export function LazyTable<Row>(props: LazyTableProps<Row>): JSX.Element {
  const { label, rows, keyOf, sort, onSort, rowHeight = 36, current, isFollowing = false, onScroll } = props;
  const frame = useRef<HTMLElement>(null);
  const { total = 0, list, show } = rows;
  const { first, last, width, update } = useRowsInView(frame, { total, rowHeight, isFollowing });
  const previousTop = useRef(0);
  const scroll = () => {
    update();
    const { scrollTop, scrollHeight, clientHeight } = frame.current!;
    const isAtEnd = scrollTop + clientHeight >= scrollHeight - rowHeight / 2;
    if (isAtEnd || scrollTop < previousTop.current) onScroll?.(isAtEnd);
    previousTop.current = scrollTop;
  };
  useLayoutEffect(() => {
    frame.current!.scrollTop = 0;
  }, [list]);
  useLayoutEffect(() => {
    if (isFollowing) frame.current!.scrollTop = total * rowHeight;
  }, [isFollowing, total, width, rowHeight]);
  useEffect(() => show(first, last), [first, last, list, show]);
  const columns = props.columns.filter(({ minTableWidth = 0 }) => width >= minTableWidth);
  const minWidth = columns.reduce((sum, column) => sum + (typeof column.width === 'number' ? column.width : minFlexibleWidth), 0);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll the table with the arrow keys
    <section ref={frame} class="table-frame lazy-table" aria-label={label} tabIndex={0} onScroll={scroll}>
      <table aria-rowcount={total + 1} style={{ minWidth: `${minWidth}px` }}>
        <colgroup>
          {columns.map(({ title, width }) => (
            <col key={title} style={width === undefined ? {} : { width: typeof width === 'number' ? `${width}px` : width }} />
          ))}
        </colgroup>
        <ColumnTitles columns={columns} sort={sort} onSort={onSort} />
        <tbody>
          <Gap height={first * rowHeight} />
          {Array.from({ length: Math.max(0, last - first) }, (_, offset) => {
            const index = first + offset;
            const row = rows.at(index);
            const key = row === undefined ? index : keyOf(row);
            return (
              // While the table auto-scrolls to new rows, use the position of a row as its key. Changing the text of the rows is faster
              // than recreating them many times per second.
              <tr key={isFollowing ? offset : key} class={key === current ? 'current' : ''} aria-rowindex={index + 2}>
                {columns.map((column) => (
                  <td key={column.title} class={column.isNumber ? 'number' : column.class}>
                    {row !== undefined && column.render(row)}
                  </td>
                ))}
              </tr>
            );
          })}
          <Gap height={(total - last) * rowHeight} />
        </tbody>
      </table>
    </section>
  );
}

/** Takes the place of rows that are not in view. */
function Gap({ height }: { height: number }): JSX.Element | null {
  return height <= 0 ? null : <tr class="gap" style={{ height: `${height}px` }} />;
}
