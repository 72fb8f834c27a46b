/** Vite replaces these imports with the address of the built file. */
declare module '*.svg' {
  const url: string;
  export default url;
}
declare module '*.css';

declare module '*?raw' {
  const text: string;
  export default text;
}
