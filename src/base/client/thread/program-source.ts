/** The program of the record thread. The published package contains its code as text instead: see packaging/bundle.ts. */
export const programSource: URL | string = new URL('./thread-program.ts', import.meta.url);
