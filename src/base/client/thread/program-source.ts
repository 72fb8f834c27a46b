/**
 * The entry point of the worker thread that processes records. In the published package, this is the thread's source code instead of a URL:
 * see packaging/bundle.ts.
 */
export const programSource: URL | string = new URL('./thread-program.ts', import.meta.url);
