import type { ComponentChildren } from 'preact';
import type { Cell, Tone, Toned } from './model.ts';

/** The icon for a tone. Each tone's icon has a different shape, so that colour is not the only difference. */
export const ToneIcon = ({ tone }: { readonly tone: Tone }) => <i class={`icon ${tone}`} aria-hidden="true" />;

export const Badge = ({ text, tone }: Toned) => (
  <span class={`badge ${tone}`}>
    <ToneIcon tone={tone} />
    {text}
  </span>
);

export const CellText = ({ cell }: { readonly cell: Cell }) =>
  typeof cell === 'object' ? (
    <span class={`text ${cell.tone}`}>
      <ToneIcon tone={cell.tone} />
      {cell.text}
    </span>
  ) : (
    <span>{cell}</span>
  );

export const Code = ({ text }: { readonly text: string }) => <pre class="code">{text}</pre>;

interface TableProps {
  readonly label: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[];
  /** A stable key for each row, so that a row keeps the keyboard focus when it moves. */
  readonly keys?: readonly string[];
  readonly class?: string;
}

/** A table that never scrolls sideways. In a narrow window, each row becomes a list of labelled values. */
export const Table = ({ label, columns, rows, keys, class: name = '' }: TableProps) => (
  <table class={`table ${name}`} aria-label={label}>
    <thead>
      <tr>
        {columns.map((column) => (
          <th scope="col">{column}</th>
        ))}
      </tr>
    </thead>
    <tbody>
      {rows.map((row, index) => (
        <tr key={keys?.[index] ?? index}>
          {row.map((cell, column) => (
            <td data-label={columns[column]}>{cell}</td>
          ))}
        </tr>
      ))}
    </tbody>
  </table>
);
