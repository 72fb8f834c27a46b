import { readConnectionLimits } from '../config/settings.ts';
import { clearBackoffOfRegisteredBrokers } from '../services/replicas/replication-peers.ts';
import type { AllParts } from './create-parts.ts';

/** Subscribes the parts of a broker to the metadata log. Raft calls its listeners in this order. */
export function listenToMetadataLog(parts: AllParts): void {
  const { raft, loader, controller, events, goals, backup, membership } = parts;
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
      events.addController(leaderId);
      goals.handleLeaderChange();
      backup.update();
      membership.handleControllerChange(leaderId);
    },
  });
}

/**
 * Passes each new metadata image to the parts of the broker, in order. `image()` already returns the new image when the first part is
 * called.
 */
function listenToImages(parts: AllParts): void {
  const { loader, configs, servers, membership, catchUpGate } = parts;
  loader.onImage((image, delta) => {
    // Apply the credentials and quotas of clients. They depend only on the metadata image.
    parts.clientLogins.applyCredentials(image.scramCredentials);
    parts.quotas.apply(image);

    // Update the replicas before the catch-up check, the backup and the features, because those parts use the replicas. The leader and
    // follower roles start to change here.
    parts.replicaManager.apply(image, delta);
    for (const server of servers) server.updateLimits(readConnectionLimits(configs, image, server.listener.name));
    // Count ISR changes and elections only after this broker has registered. Before that, it replays old changes from the metadata log.
    if (membership.isRegisteredIn(image)) parts.telemetry.changes.note(delta, image);
    parts.status.catchUp.update();
    parts.backup.update();
    parts.events.addMetadataChange(delta);

    // Clear the reconnect backoff before the dead broker detector runs, because the detector connects to each broker that has just
    // registered.
    clearBackoffOfRegisteredBrokers(parts.client, delta);
    parts.features.apply(image, delta);

    // While this broker catches up with the metadata log, do not treat the replayed topics and registrations as new.
    if (!catchUpGate.isOpen) return;
    parts.newTopics.trackNewTopics(delta);
    membership.deadBrokerDetector.brokersChanged(delta);
  });
}
