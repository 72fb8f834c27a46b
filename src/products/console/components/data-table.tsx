import type { ComponentChildren, JSX } from 'preact';
import { Icon } from './icon.tsx';

export interface Column<Row> {
  readonly title: string;
  /** Numbers are aligned to the right. */
  readonly isNumber?: boolean;
  /**
   * CSS class of the cells: `wide` for a column that takes the remaining width, and `long` for long names. The text wraps in both classes.
   */
  readonly class?: string;
  /** Shown instead of the title. */
  readonly header?: ComponentChildren;
  /** Whether the title is only for screen readers. */
  readonly isTitleHidden?: boolean;
  /** The sort key of this column. Without a sort key, the table cannot be sorted by the column. */
  readonly sort?: string;
  render(row: Row): ComponentChildren;
}

export interface DataTableProps<Row> {
  /** Describes the table for screen readers. */
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  keyOf(row: Row): string | number;
  /** The current sort order: the `sort` key of a column, prefixed with a minus sign for the reverse order. */
  readonly sort?: string;
  onSort?(sort: string): void;
}

export function DataTable<Row>({ label, columns, rows, keyOf, sort, onSort }: DataTableProps<Row>): JSX.Element {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users scroll wide tables with the arrow keys
    <section class="table-frame" aria-label={label} tabIndex={0}>
      <table>
        <ColumnTitles columns={columns} sort={sort} onSort={onSort} />
        <tbody>
          {rows.map((row) => (
            <tr key={keyOf(row)}>
              {columns.map((column) => (
                <td key={column.title} class={column.isNumber ? 'number' : column.class}>
                  {column.render(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** Column titles, with buttons that sort the table. */
export function ColumnTitles<Row>({ columns, sort, onSort }: Pick<DataTableProps<Row>, 'columns' | 'sort' | 'onSort'>): JSX.Element {
  return (
    <thead>
      <tr>
        {columns.map((column) => (
          <th key={column.title} scope="col" class={column.isNumber ? 'number' : ''} aria-sort={ariaSortOf(column.sort, sort)}>
            {column.sort === undefined || onSort === undefined ? (
              <span class={column.isTitleHidden ? 'hidden' : ''}>{column.header ?? column.title}</span>
            ) : (
              <button type="button" onClick={() => onSort(nextSort(column, sort))}>
                {column.title}
                {sort === column.sort && <Icon name="ascending" />}
                {sort === `-${column.sort}` && <Icon name="descending" />}
              </button>
            )}
          </th>
        ))}
      </tr>
    </thead>
  );
}

/** Returns the sort order after a click on a column title. A column of numbers is first sorted in descending order. */
function nextSort<Row>({ sort = '', isNumber = false }: Column<Row>, current: string | undefined): string {
  const reversed = `-${sort}`;
  if (current === sort) return reversed;
  return current === reversed || !isNumber ? sort : reversed;
}

function ariaSortOf(column: string | undefined, sort: string | undefined): 'ascending' | 'descending' | undefined {
  if (column === undefined) return undefined;
  return sort === column ? 'ascending' : sort === `-${column}` ? 'descending' : undefined;
}
