import { type ClientTls, NetworkError, NodeClock, NodeNetwork, SystemRandom, silentLogger } from '#platform';
import { batchesIn, brokerMechanism, KafkaError } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { BrokerCredentials, createKey } from '#security';
import { encodeBrokerMessage } from '#security/broker-messages.ts';
import { createProof } from '#security/certificates/certificate-proof.ts';
import { BrokerClient, type SaslClient } from '#transport';
import { brokerIds, type SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';

/** The broker that joins the cluster, and is removed again. */
export const removedId = 4;
/** A topic with one partition that only the campaign writes to. */
export const secretTopic = 'secrets';

/** Follows a log over one connection, on which a Fetch request is always waiting. */
export interface Spy {
  readonly name: string;
  /** The record batches, as text. */
  readonly received: string;
  /** Whether the broker has closed the connection. */
  readonly isShutOut: boolean;
}

/** Has copied the certificates and keys of all brokers, and a join token. Skips the checks that an honest client makes. */
export class Intruder {
  readonly #cluster: SecureCluster;
  readonly #joinToken: string;
  readonly #keyStores: ReadonlyMap<number, string>;
  readonly #oldCa: string;

  /** @param invitation the output of `join-token` */
  constructor(cluster: SecureCluster, invitation: string) {
    this.#cluster = cluster;
    this.#joinToken = invitation.split('#')[1]!;
    this.#keyStores = new Map([...brokerIds, removedId].map((id) => [id, cluster.securityFile(id, 'broker.pem')]));
    this.#oldCa = cluster.securityFile(1, 'ca.pem');
  }

  /** Tries each way into the cluster on a new connection. @returns whether it has worked, by description */
  async tryAll(): Promise<Map<string, boolean>> {
    const results = new Map([['the join token', await works(this.#join())]]);
    for (const target of brokerIds) {
      for (const id of this.#keyStores.keys()) {
        if (id === target) continue;
        const client = this.#connectAs(id);
        const login = client.send(this.#cluster.address(target), metadata, { topics: [] });
        results.set(`the certificate of broker ${id} at broker ${target}`, await works(login));
        client.close();
      }
    }
    return results;
  }

  /** Starts to read the secret topic as a consumer and as a follower, and the metadata log as an observer. */
  async startSpies(): Promise<Spy[]> {
    using admin = await this.#cluster.createClient();
    await admin.refresh();
    const [leaderId, followerId] = admin.partitionsOf(secretTopic)[0]!.replicas as [number, number];
    return [
      this.#spy(removedId, leaderId, secretTopic, -1),
      this.#spy(followerId, leaderId, secretTopic, followerId),
      this.#spy(removedId, await admin.controller(), '__cluster_metadata', removedId),
    ];
  }

  #spy(id: number, target: number, topic: string, replicaId: number): Spy {
    const spy = { name: `the Fetch requests for ${topic} with the old certificate of broker ${id}`, received: '', isShutOut: false };
    const client = this.#connectAs(id);
    const follow = async () => {
      for (const position = { fetchOffset: 0n, currentLeaderEpoch: -1, lastFetchedEpoch: -1 }; ;) {
        const partitions = [{ partition: 0, partitionMaxBytes: 1 << 20, ...position }];
        const request = { replicaId, maxWaitMs: timeoutMs, minBytes: 1, topics: [{ topic, partitions }], forgottenTopicsData: [] };
        const { responses } = await client.send(this.#cluster.address(target), fetch, request, { maxVersion: 12 });
        const { errorCode, currentLeader, records } = responses[0]!.partitions[0]!;
        if (errorCode === 'FENCED_LEADER_EPOCH') position.currentLeaderEpoch = currentLeader.leaderEpoch;
        else if (errorCode !== 'NONE') throw new Error(`${spy.name} failed with ${errorCode}`);
        spy.received += records ?? '';
        for (const batch of batchesIn(records ?? Buffer.alloc(0)))
          Object.assign(position, { fetchOffset: batch.lastOffset + 1n, lastFetchedEpoch: batch.partitionLeaderEpoch });
      }
    };
    void works(follow()).then(() => {
      spy.isShutOut = true;
      client.close();
    });
    return spy;
  }

  async #join(): Promise<void> {
    const [client, to] = [createClient({ ca: this.#ca }), this.#cluster.address(1)];
    const request = { joinToken: this.#joinToken, brokerId: 99, clusterId: undefined, hosts: [], publicKey: createKey().publicKey };
    try {
      const [, { errorCode }] = await Promise.all([
        client.send(to, saslHandshake, { mechanism: brokerMechanism }),
        client.send(to, saslAuthenticate, { authBytes: encodeBrokerMessage(request) }),
      ]);
      if (errorCode !== 'NONE') throw new KafkaError(errorCode, 'the join token was rejected');
    } finally {
      client.close();
    }
  }

  /** The old and the current CA, so that only the broker can reject a connection. */
  get #ca(): string {
    return this.#oldCa + this.#cluster.securityFile(1, 'ca.pem');
  }

  #connectAs(brokerId: number): BrokerClient {
    const prove = (channelBinding: Buffer) => createProof(this.#keyStores.get(brokerId)!, channelBinding);
    const credentials = new BrokerCredentials({ brokerId, random: new SystemRandom(), prove });
    credentials.advertise(this.#cluster.address(brokerId));
    return createClient({ ca: this.#ca }, credentials);
  }
}

function createClient(tls: ClientTls, sasl?: SaslClient): BrokerClient {
  const platform = { network: new NodeNetwork({ log: silentLogger }), clock: new NodeClock(), log: silentLogger };
  return new BrokerClient({ ...platform, clientId: 'intruder', requestTimeoutMs: 2 * timeoutMs, tls, ...(sasl && { sasl }) });
}

async function works(attempt: Promise<unknown>): Promise<boolean> {
  try {
    await attempt;
    return true;
  } catch (error) {
    if (error instanceof NetworkError || error instanceof KafkaError) return false;
    throw error;
  }
}
