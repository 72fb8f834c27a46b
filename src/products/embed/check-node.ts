/** Checks the version of Node. Entry points import this module first, so that an old version fails with a clear message. */
import { requiredNodeVersion } from '#platform';

const requiredVersion = requiredNodeVersion(process.version);
if (requiredVersion !== undefined)
  throw new Error(
    `kafka-lite-cluster needs ${requiredVersion}, but this is ${process.version}. Update Node, or install it in your project: npm i -D node@26`,
  );
