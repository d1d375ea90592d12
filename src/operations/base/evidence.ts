import type { Subject } from './subject.ts';

/** The last log lines of one run of a container, or the reason why the log could not be read from the API. */
export type ContainerLog = {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  /** True if the log is from the container's run before its last restart. */
  readonly previous: boolean;
} & ({ readonly text: string } | { readonly error: string });

/**
 * The usage of a mounted claim, from the kubelet's summary API. The inode fields are absent if the file system has no
 * fixed number of inodes.
 */
export interface VolumeUsage {
  readonly namespace: string;
  readonly claim: string;
  readonly capacityBytes: number;
  readonly availableBytes: number;
  readonly inodes?: number | undefined;
  readonly inodesFree?: number | undefined;
}

type Item =
  | {
      readonly kind: 'log';
      readonly container: string;
      readonly previous: boolean;
      readonly lines: readonly string[];
      /**
       * Log lines that look like errors and come before the tail in `lines`. They are kept because a stack trace or a
       * shutdown message can push the real cause out of the tail.
       */
      readonly earlierErrors: readonly string[];
    }
  | {
      readonly kind: 'termination';
      readonly container: string;
      readonly exitCode: number;
      readonly reason: string;
      readonly message: string;
      readonly time?: string;
    }
  | {
      readonly kind: 'event';
      readonly reason: string;
      readonly message: string;
      readonly count: number;
      readonly time: string;
      /** The event is about a pod that has since been deleted. */
      readonly deletedPod: boolean;
    }
  /** A message in the object's status: a condition, a waiting container, or why a pod failed. */
  | { readonly kind: 'status'; readonly field: string; readonly reason: string; readonly message: string }
  /** A placeholder for evidence that could not be read, or that was left out because of a limit. */
  | {
      readonly kind: 'unavailable';
      readonly what: 'log' | 'events' | 'pods';
      readonly container?: string;
      readonly message: string;
    };

/** Something that an object or its containers reported, quoted with secrets masked. */
export type Evidence = Item & { readonly subject: Subject };
