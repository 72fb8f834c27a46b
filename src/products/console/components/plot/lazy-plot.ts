import { lazy } from '../lazy.tsx';

/** A line chart whose code is loaded when it first appears, so that uPlot does not delay the page. */
export const Plot = lazy(async () => (await import('./plot.tsx')).Plot);
