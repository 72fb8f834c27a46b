/** True for `npm run test:package`. The package tests build and install packages, which takes minutes, so `npm test` skips them. */
export const arePackageTestsWanted = process.env['PACKAGE'] === 'all';
