/** The conventions of other Kafka images: their variables, paths and default settings, the health check, and the check for ZooKeeper. */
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
