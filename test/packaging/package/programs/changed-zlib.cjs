// For --require. Imitates a version of Node whose zlib streams no longer update `_writeState`. The public functions still work.
const zlib = require('node:zlib');

for (const name of ['createGzip', 'createGunzip', 'createZstdCompress', 'createZstdDecompress']) {
  const create = zlib[name];
  Object.defineProperty(zlib, name, { value: (options) => Object.assign(create(options), { _writeState: new Uint32Array(2) }) });
}
