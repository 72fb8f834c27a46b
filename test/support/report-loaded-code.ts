/**
 * Reports how much of the bundle each turn of the event loop compiles, as lines of `compiled N characters` on stdout. Load this module with
 * `node --import`. Unlike a duration, the amount of code does not depend on the speed of the machine.
 */
import vm from 'node:vm';

let characters = 0;

function reportTurn(): void {
  process.stdout.write(`compiled ${characters} characters\n`);
  characters = 0;
}

// packaging/load-program.ts creates one script for each file of the bundle.
vm.Script = class extends vm.Script {
  constructor(code: string, options?: vm.ScriptOptions) {
    super(code, options);
    if (characters === 0) setImmediate(reportTurn);
    characters += code.length;
  }
};
