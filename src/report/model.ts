// The data types of reports and timelines. They are plain data, and every string is rendered as text, never as HTML.
import type { MemberState } from '../operations/base/facts/member-state.ts';

/**
 * How a state is colour-coded. `unknown` is for a state that was not observed or not proved, and is never drawn like
 * `good`.
 */
export type Tone = 'good' | 'warn' | 'bad' | 'unknown' | 'neutral';

/** A period of time. Both ends are in milliseconds, as defined by `Timeline.clock`. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A member's state in a timeline. `unknown` means that the pod existed, but its state was not observed. */
export type LaneState = MemberState | 'unknown';

export interface LaneInterval extends Span {
  readonly state: LaneState;
  /** The pod's node. Where `node` or `pod` changes, the lane shows a notch labelled with the node. */
  readonly node?: string | undefined;
  /** An ID, such as the UID, that distinguishes this pod from an earlier pod of the same name. The ID is not shown. */
  readonly pod?: string | undefined;
  /** The pod's revision or image name, which is shown in a strip below the member's states. */
  readonly revision?: string | undefined;
  /** True if the interval was reconstructed afterwards rather than observed. */
  readonly inferred?: boolean | undefined;
}

/** The history of one member. Periods that no interval covers were not observed, and are left blank. */
export interface Lane {
  readonly name: string;
  /** The intervals are in time order and do not overlap. */
  readonly intervals: readonly LaneInterval[];
  /** The periods in which the member was the leader. */
  readonly leader?: readonly Span[] | undefined;
  /** The member's replication lag, in the timeline's `lagUnit`. */
  readonly lag?: readonly (Span & { readonly value: number })[] | undefined;
}

export interface Band extends Span {
  readonly tone: Tone;
  /** The text to show inside the band. It appears only if the band is wide enough. */
  readonly label: string;
  /** Shown in the tooltip and the table. */
  readonly detail?: string | undefined;
}

interface Marker {
  readonly atMs: number;
  readonly tone: Tone;
  readonly label: string;
}

/** A row below the lanes, such as Faults, Writes or Events. */
export interface Track {
  readonly name: string;
  readonly bands?: readonly Band[] | undefined;
  readonly markers?: readonly Marker[] | undefined;
}

export interface Timeline extends Span {
  /** Names the picture for screen readers. */
  readonly label: string;
  /**
   * With `elapsed`, times are milliseconds since an arbitrary start. With `wall`, they are milliseconds since the
   * epoch.
   */
  readonly clock: 'elapsed' | 'wall';
  /** Shows only these periods, side by side. Default: the whole span. */
  readonly panels?: readonly (Span & { readonly title: string })[] | undefined;
  readonly lanes: readonly Lane[];
  readonly tracks?: readonly Track[] | undefined;
  readonly lagUnit?: string | undefined;
}

export interface Toned {
  readonly text: string;
  readonly tone: Tone;
}

export type Cell = string | number | Toned;

export type Block =
  | { readonly kind: 'text'; readonly text: string; readonly tone?: Tone | undefined }
  /** Headline figures. */
  | { readonly kind: 'facts'; readonly facts: readonly { readonly label: string; readonly value: Cell }[] }
  | {
      readonly kind: 'table';
      readonly label: string;
      readonly columns: readonly string[];
      readonly rows: readonly (readonly Cell[])[];
    }
  | {
      readonly kind: 'list';
      readonly items: readonly { readonly text: string; readonly tone?: Tone | undefined; readonly depth?: number }[];
    }
  /** A log or a list of commands. If the block has a title, it is collapsed. */
  | { readonly kind: 'code'; readonly text: string; readonly title?: string | undefined }
  | { readonly kind: 'timeline'; readonly timeline: Timeline };

export interface Section {
  readonly heading: string;
  readonly verdict?: Toned | undefined;
  readonly blocks: readonly Block[];
}

export interface HtmlReport {
  readonly title: string;
  readonly verdict?: Toned | undefined;
  /** Shown below the title, before the first section. */
  readonly summary?: readonly Block[] | undefined;
  readonly sections: readonly Section[];
}
