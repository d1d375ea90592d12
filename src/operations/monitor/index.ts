export { Monitor, type MonitorOptions } from './monitor.ts';
export type { HistoryStore } from './recording.ts';
export type * from './types.ts';
