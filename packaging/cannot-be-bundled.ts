/** The error message for a program that has bundled this package, which loads its own files at run time. */
export const cannotBeBundled =
  'kafka-lite-cluster loads its own files, so it cannot be bundled. With esbuild, add --external:kafka-lite-cluster. ' +
  'With other bundlers, list it as an external package.';
