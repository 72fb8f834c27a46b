import { parseTotalSize } from '#metadata';
import { readConnectionLimits } from '../config/settings.ts';
import { clearBackoffOfRegisteredBrokers } from '../services/replicas/replication-peers.ts';
import type { BrokerParts } from './create-parts.ts';

/** Subscribes the parts of a broker to the metadata log. Raft calls its listeners in this order. */
export function listenToMetadataLog(parts: BrokerParts): void {
  const { raft } = parts.opened;
  const { loader, controller, goals } = parts.metadata;
  listenToImages(parts);
  loader.setSnapshotWriter(raft);
  // Add the loader before the controller, because the controller reads the new image when it responds to a committed change.
  raft.addListener(loader);
  raft.addListener(controller);
  // Add this listener after the controller, because the goal and backup services ask the controller whether it is active.
  raft.addListener({
    handleCommit() {},
    handleSnapshot() {},
    handleLeaderChange: ({ leaderId }) => {
      parts.monitoring.events.addController(leaderId);
      goals.handleLeaderChange();
      parts.backup.update();
      parts.replicas.membership.handleControllerChange(leaderId);
    },
  });
}

/**
 * Passes each new metadata image to the parts of the broker, in order. `image()` already returns the new image when the first part is
 * called.
 */
function listenToImages({
  opened,
  metadata,
  replicas: { replicaManager, membership },
  access,
  backup,
  apis,
  monitoring,
}: BrokerParts): void {
  const { configs, servers } = opened;
  metadata.loader.onImage((image, delta) => {
    // Apply the credentials and quotas of clients. They depend only on the metadata image.
    access.clientLogins.applyCredentials(image.scramCredentials);
    opened.quotas.apply(image);

    // New broker configs reach the logs over several ticks. The old size limit must not act on a mix of old and new configs.
    const { retention } = opened.logDirectory;
    if (delta.configs.some(({ resource }) => resource === 'broker')) replicaManager.afterConfigChanges(() => retention.suspendTotalSize());

    // Update the replicas before the catch-up check, the backup and the features, because those parts use the replicas. The leader and
    // follower roles start to change here.
    replicaManager.apply(image, delta);
    // The limit waits for the topic configs, because an earlier change may have protected a topic from it.
    const totalSize = parseTotalSize(configs.broker(image, 'log.retention.total.size'));
    replicaManager.afterConfigChanges(() => retention.setTotalSize(totalSize));
    for (const server of servers) server.updateLimits(readConnectionLimits(configs, image, server.listener.name));
    // Count ISR changes and elections only after this broker has registered. Before that, it replays old changes from the metadata log.
    if (membership.isRegisteredIn(image)) monitoring.telemetry.changes.note(delta, image);
    membership.status.catchUp.update();
    backup.update();
    monitoring.events.addMetadataChange(delta);

    // Clear the reconnect backoff before the dead broker detector runs, because the detector connects to each broker that has just
    // registered.
    clearBackoffOfRegisteredBrokers(opened.client, delta);
    apis.features.apply(image, delta);

    // While this broker catches up with the metadata log, do not treat the replayed topics and registrations as new.
    if (!access.catchUpGate.isOpen) return;
    apis.newTopics.trackNewTopics(delta);
    membership.deadBrokerDetector.brokersChanged(delta);
  });
}
