export { renderReport } from './html.tsx';
export type * from './model.ts';
