export default { test: { include: ['suite.test.js'], testTimeout: 30_000, retry: 1 } };
