/** Explores the attempt in its argument, and prints the verdict. */
import { exploreInNode } from './explore.ts';

console.log(`verdict: ${JSON.stringify(await exploreInNode(JSON.parse(process.argv[2]!)))}`);
// A faulty service may leave a client open.
process.exit(0);
