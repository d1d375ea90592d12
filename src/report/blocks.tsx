import { Lanes } from './lanes.tsx';
import type { Block, Section } from './model.ts';
import { Badge, CellText, Code, Table } from './parts.tsx';

function BlockView({ block }: { readonly block: Block }) {
  switch (block.kind) {
    case 'text':
      return <p class={block.tone && `text ${block.tone}`}>{block.text}</p>;
    case 'facts':
      return (
        <dl class="facts">
          {block.facts.map(({ label, value }) => (
            <div>
              <dt>{label}</dt>
              <dd>
                <CellText cell={value} />
              </dd>
            </div>
          ))}
        </dl>
      );
    case 'table':
      return (
        <Table
          label={block.label}
          columns={block.columns}
          rows={block.rows.map((row) => row.map((cell) => <CellText cell={cell} />))}
        />
      );
    case 'list':
      return (
        <ul class="lines">
          {block.items.map(({ text, tone, depth }) => (
            <li class={tone && `text ${tone}`} style={depth ? { marginLeft: `${depth}rem` } : undefined}>
              {text}
            </li>
          ))}
        </ul>
      );
    case 'code':
      if (block.title === undefined) return <Code text={block.text} />;
      return (
        <details>
          <summary>{block.title}</summary>
          <Code text={block.text} />
        </details>
      );
    case 'timeline':
      return <Lanes timeline={block.timeline} />;
  }
}

export const Blocks = ({ blocks }: { readonly blocks: readonly Block[] }) => (
  <>
    {blocks.map((block) => (
      <BlockView block={block} />
    ))}
  </>
);

export function Sections({ sections, level }: { readonly sections: readonly Section[]; readonly level: 2 | 3 }) {
  const Heading = `h${level}` as const;
  return (
    <>
      {sections.map(({ heading, verdict, blocks }) => (
        <section class="card">
          <div class="heading">
            <Heading>{heading}</Heading>
            {verdict && <Badge {...verdict} />}
          </div>
          <Blocks blocks={blocks} />
        </section>
      ))}
    </>
  );
}
