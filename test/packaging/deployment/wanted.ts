/** True for `npm run test:deployment`. The deployment tests install packages and take minutes, so `npm test` skips them. */
export const areDeploymentTestsWanted = process.env['DEPLOYMENT'] === 'all';

/** Overlay mounts and network namespaces need root on Linux. */
export const canMakeNamespaces = process.platform === 'linux' && process.getuid?.() === 0;
