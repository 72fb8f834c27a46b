/**
 * Compatibility with other Kafka container images: their variables, paths and default settings. Also contains the health check, and the
 * check of set-ups that were written for ZooKeeper.
 */
export { clientEnvironment } from './client-variables.ts';
export { type EnvironmentSettings, readEnvironment } from './environment.ts';
export { loadContainerSettings } from './load.ts';
export { readClientLogin } from './logins.ts';
export type { MergedSettings } from './set-up.ts';
export { type BrokerStart, readContainerSettings } from './settings.ts';
export {
  type FormattedUser,
  hasBrokerStarted,
  isBeforeBrokerStart,
  readBrokerAddress,
  saveBrokerAddress,
  saveFormattedUsers,
} from './status.ts';
