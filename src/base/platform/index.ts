/**
 * The only access to the operating system: clock, random numbers, disk, network and log output. Each interface has a Node implementation
 * here, and a simulated one in simulator/platform/. The same tests run on both.
 * No other code in src/ may use node:fs, node:net, Date.now, Math.random or timers.
 */

export { type AuditLine, type AuditOutput, formatAuditLine } from './audit-output.ts';
export { background, ignoreError } from './background.ts';
export { Backoff, type BackoffPolicy, backoffMs, backoffs, retry } from './backoff.ts';
export { minBrokerMemoryBytes, resolveBrokerMemory } from './broker-memory.ts';
export { type Clock, resultWithin, sleep, type Timer, waitUpTo } from './clock.ts';
export {
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  type FileRange,
  ifExists,
  type PlatformFile,
  readLargeFile,
  readTextIfExists,
} from './disk.ts';
export { ClusterClock } from './embedded/cluster-clock.ts';
export { LocalNetwork } from './embedded/local-network.ts';
export { memoryDisk } from './embedded/memory-disk.ts';
export { EmbeddedProcess, type EmbeddedProcessOptions } from './embedded/process.ts';
export { ProcessNetwork, ReservedPort } from './embedded/process-network.ts';
export type { HostLookup } from './host-lookups.ts';
export { type IpNetwork, isIpAddress, networkOf, normalizeIpAddress, parseIpNetwork } from './ip-address.ts';
export { type Logger, silentLogger } from './log.ts';
export { createLeveledLogger, kafkaLogLevels, type LogLevel, LogLevels, levelsOf, logLevels, readLog4jLevel } from './log-levels.ts';
export { LogLimiter } from './log-limiter.ts';
export { type NameRules, nameRulesOf, noNameRules } from './name-rules.ts';
export {
  type Address,
  type Connection,
  type ConnectOptions,
  explainInvalidAddress,
  explainInvalidHost,
  findListenError,
  formatAddress,
  isDnsName,
  isLoopback,
  isSameAddress,
  type Listener,
  loopbackHosts,
  maxPort,
  type Network,
  wildcardAddresses,
} from './network.ts';
export { NetworkError, SecurityError, securityErrorOf } from './network-errors.ts';
export { BackgroundThread, isThreadOutOfMemory, limitThreadHeaps } from './node/background-thread.ts';
export { NodeClock } from './node/clock.ts';
export { containerMemoryBytes } from './node/container-memory.ts';
export { descriptorLimits } from './node/descriptor-limits.ts';
export { inspectDirectoryLock } from './node/directory-lock.ts';
export { NodeDisk } from './node/disk.ts';
export { elementsIn as derElementsIn } from './node/distinguished-name.ts';
export { EventLoopIdleness } from './node/event-loop.ts';
export { fetchText, type TextRequest, type TextResponse } from './node/fetch-text.ts';
export { findAccountOf, findPathOfOtherAccount, handOverFiles, type OwnedDirectory } from './node/file-owner.ts';
export { findProgram } from './node/find-program.ts';
export { openLogFile, rotateLogFile } from './node/log-file.ts';
export { NodeNetwork } from './node/network.ts';
export { requiredNodeVersion } from './node/node-version.ts';
export { directoryOfObjectStore, openObjectStore } from './node/object-stores/open.ts';
export type { Environment, ObjectStoreOptions } from './node/object-stores/options.ts';
export { checkCodeCache } from './node/optimizations/code-directory.ts';
export { collectNearLimit } from './node/optimizations/collect-near-limit.ts';
export { checkDirectSockets } from './node/optimizations/direct-socket.ts';
export { earlyFreeing, freeMemory } from './node/optimizations/free-memory.ts';
export { collectDeadBuffers, v8Flags } from './node/optimizations/heap-flags.ts';
export { checkKoffi } from './node/optimizations/libc.ts';
export { limitHeapGrowth } from './node/optimizations/limit-heap-growth.ts';
export type { Obstacle } from './node/optimizations/optimization.ts';
export { keepProcessAlive, queueMicrotask, rejectFatalFakeTimers } from './node/optimizations/real-timers.ts';
export { releaseIdleMemory } from './node/optimizations/release-idle-memory.ts';
export { returnFreeMemory } from './node/optimizations/return-free-memory.ts';
export { returnLargeBuffers } from './node/optimizations/return-large-buffers.ts';
export { type LineDestination, pinoLogger, stderrAuditOutput } from './node/pino-logger.ts';
export { nodePlatform } from './node/platform.ts';
export { SystemRandom } from './node/random.ts';
export { readServerCertificates } from './node/server-certificates.ts';
export { describeStandardInput } from './node/standard-input.ts';
export { explainTlsError, hasUnknownAuthority } from './node/tls-error.ts';
export { checkClientTls, clientTlsOptions, isKnownCipher } from './node/tls-options.ts';
export { TlsServer } from './node/tls-server.ts';
export { joinUnreadParts } from './node/unread-parts.ts';
export { type ByteRange, hasFailed, type ObjectStore, ObjectStoreError, type StoredObject } from './object-store.ts';
export { directoryOf } from './paths.ts';
export { PausedWorkLimit } from './paused-work-limit.ts';
export type { Platform } from './platform.ts';
export type { Random } from './random.ts';
export { Scheduler } from './scheduler.ts';
export { SeededRandom } from './seeded-random.ts';
export { ThreadPool, threadPool } from './thread-pool.ts';
export { type ClientAuth, type ClientTls, certificateClock, type PeerCertificate, type ServerTls, type TlsVersion } from './tls.ts';
export { programVersion } from './version.ts';
