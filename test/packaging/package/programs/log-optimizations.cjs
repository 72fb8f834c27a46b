// For --require. Appends each use of an optimization to the file in OPTIMIZATION_LOG, with the command of the process.
const { appendFileSync } = require('node:fs');
const nodeModule = require('node:module');

function watch(owner, name, describe) {
  const original = owner[name];
  function value(...args) {
    const use = describe(...args);
    if (use) appendFileSync(process.env.OPTIMIZATION_LOG, `${process.argv[2] ?? 'library'}: ${use}\n`);
    return original.apply(this, args);
  }
  Object.defineProperty(owner, name, { value });
}

watch(require('node:v8'), 'setFlagsFromString', (flag) => flag);
watch(require('node:zlib'), 'createGunzip', () => 'zlib');
watch(require('node:vm').Script.prototype, 'createCachedData', () => 'code-cache');
watch(nodeModule, 'enableCompileCache', () => 'code-cache');
watch(process, 'dlopen', (_, file) => /koffi|crc32/.exec(file)?.[0]);
watch(Object, 'getOwnPropertySymbols', (object) => object instanceof require('node:net').Socket && 'sockets');
nodeModule.syncBuiltinESMExports();
