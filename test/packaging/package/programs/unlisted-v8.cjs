// For --require. Imitates a version of V8 that heap-flags.ts does not list.
Object.defineProperty(process.versions, 'v8', { value: '99.0.0.0' });
