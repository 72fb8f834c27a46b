import type { SeededRandom } from '#platform/seeded-random.ts';
import type { EventScheduler } from './event-scheduler.ts';
import type { EventOwner, SimulatedEvent } from './events.ts';
import type { Link } from './link.ts';

/** TCP window: maximum number of bytes in flight or not yet read by the receiver. Further bytes wait in the sending process. */
const windowBytes = 256 * 1024;
const maxSegmentBytes = 64 * 1024;
/** Time without acknowledgements after which a sender closes the connection. Linux waits about 15 minutes, which would make tests slow. */
const acknowledgementTimeoutUs = 30_000_000;
/** Maximum time until the sender retransmits after a network partition has ended. */
const maxRetransmissionDelayUs = 200_000;

interface Segment {
  readonly kind: 'data' | 'end' | 'reset';
  parts: Buffer[];
  size: number;
  readonly sentAt: number;
  event: SimulatedEvent | undefined;
}

/** The services of {@link SimulatedNetwork} that a stream uses. */
export interface StreamContext {
  readonly scheduler: EventScheduler;
  readonly random: SeededRandom;
  isCut(link: Link): boolean;
}

/** The members of SimulatedConnection that a stream uses. */
interface StreamEnd {
  readonly kernel: EventOwner;
  readonly isClosed: boolean;
  readonly isUnreachable: boolean;
  receive(kind: Segment['kind'], bytes: Buffer): void;
  pump(): void;
  fail(code: string): void;
  resetByNetwork(): void;
}

/** One direction of a simulated TCP connection. */
export class Stream {
  readonly #context: StreamContext;
  readonly #sender: StreamEnd;
  readonly #receiver: StreamEnd;
  readonly #link: Link;
  /** The link in the opposite direction, which transports acknowledgements. */
  readonly acknowledgementLink: Link;
  #queue: Uint8Array[] = [];
  #queuedBytes = 0;
  /** Number of bytes in flight or not yet read by the receiver. */
  #windowUsed = 0;
  /** TCP segments in flight, in the order of sending. */
  #inFlight: Segment[] = [];
  /** TCP segments that cannot be delivered because of a network partition, or because the receiving host has no power. */
  #held: Segment[] = [];
  #lastArrival = 0;
  #unacknowledged = 0;
  #ackPending = false;
  #timeoutEvent: SimulatedEvent | undefined;
  #endRequested = false;
  #endSent = false;

  constructor(context: StreamContext, ends: { sender: StreamEnd; receiver: StreamEnd }, link: Link, back: Link) {
    this.#context = context;
    this.#sender = ends.sender;
    this.#receiver = ends.receiver;
    this.#link = link;
    this.acknowledgementLink = back;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get endSent(): boolean {
    return this.#endSent;
  }

  write(buffers: readonly Uint8Array[]): void {
    for (const buffer of buffers) {
      if (buffer.length === 0) continue;
      this.#queue.push(buffer);
      this.#queuedBytes += buffer.length;
    }
  }

  end(): void {
    this.#endRequested = true;
  }

  /** Sends queued bytes until the TCP window is full. */
  sendQueued(): void {
    while (this.#queuedBytes > 0 && this.#windowUsed < windowBytes) {
      this.#sendData(this.#dequeue(Math.min(this.#queuedBytes, windowBytes - this.#windowUsed, this.#maxSegmentBytes)));
    }
    if (this.#endRequested && !this.#endSent && this.#queuedBytes === 0) {
      this.#endSent = true;
      this.#send(this.#createSegment('end'));
    }
  }

  /**
   * Discards the queued bytes after the connection was closed or the process has ended. TCP segments in flight still arrive. After them,
   * the receiver gets a FIN or a reset, depending on `last`. If `last` is undefined, the receiver gets neither.
   */
  discardQueued(last: 'end' | 'reset' | undefined): void {
    this.#queue = [];
    this.#queuedBytes = 0;
    if (last === undefined) this.#discardHeldSegments();
    else if (last === 'reset' || !this.#endSent) this.#send(this.#createSegment(last));
    this.#endSent = true;
  }

  /** Resets the connection. The receiver still gets a random part of the data in flight. */
  resetByNetwork(): void {
    const flying = this.#inFlight;
    const whole = this.#context.random.below(flying.length + 1);
    for (const segment of flying.slice(whole)) if (segment.event) this.#context.scheduler.cancel(segment.event);
    const torn = flying[whole];
    this.#inFlight = flying.slice(0, whole);
    this.#held = [];
    this.#queue = [];
    this.#queuedBytes = 0;
    const bytes = torn?.kind === 'data' ? Buffer.concat(torn.parts).subarray(0, this.#context.random.below(torn.size)) : undefined;
    if (bytes && bytes.length > 0) this.#send(this.#createSegment('data', bytes));
    this.#send(this.#createSegment('reset'));
    this.#endSent = true;
  }

  /** Acknowledges `count` bytes that the receiving process has read. */
  acknowledge(count: number): void {
    if (this.#context.isCut(this.acknowledgementLink)) {
      this.#unacknowledged += count;
      this.waitUntilLinkIsHealed(this.acknowledgementLink);
    } else {
      this.sendAcknowledgement(count);
    }
  }

  /** Retransmits the TCP segments that were held back by a network partition. */
  retransmit(): void {
    const stillCut = [this.#link, this.acknowledgementLink].find((link) => this.#context.isCut(link));
    if (stillCut) {
      stillCut.waiting.add(this);
      return;
    }
    this.#cancelTimeout();
    const held = this.#held;
    this.#held = [];
    this.#lastArrival = this.#context.scheduler.nowUs + this.#context.random.below(maxRetransmissionDelayUs);
    const later = this.#inFlight;
    this.#inFlight = [];
    for (const segment of [...held, ...later]) {
      if (segment.event) this.#context.scheduler.cancel(segment.event);
      this.#schedule(segment, 0);
    }
    const acknowledged = this.#unacknowledged;
    this.#unacknowledged = 0;
    if (acknowledged > 0) this.sendAcknowledgement(acknowledged);
  }

  /** Limits the size of TCP segments, so that even a slow link delivers ten of them per second. */
  get #maxSegmentBytes(): number {
    return Math.min(maxSegmentBytes, Math.ceil(this.#link.conditions.bytesPerSecond / 10));
  }

  #dequeue(count: number): Buffer {
    // The sender may reuse its buffer, so the bytes are copied.
    const bytes = Buffer.allocUnsafe(count);
    let filled = 0;
    let whole = 0;
    while (filled < count) {
      const next = this.#queue[whole]!;
      const part = Math.min(next.length, count - filled);
      bytes.set(part === next.length ? next : next.subarray(0, part), filled);
      filled += part;
      if (part === next.length) whole++;
      else this.#queue[whole] = next.subarray(part);
    }
    this.#queue.splice(0, whole);
    this.#queuedBytes -= count;
    return bytes;
  }

  #sendData(bytes: Buffer): void {
    this.#windowUsed += bytes.length;
    const { random, scheduler } = this.#context;
    const { splitProbability, resetProbability } = this.#link.conditions;
    if (random.chance(resetProbability)) {
      this.#send(this.#createSegment('data', bytes));
      this.#sender.resetByNetwork();
      return;
    }
    const last = this.#inFlight.at(-1);
    if (last?.kind === 'data' && last.sentAt === scheduler.nowUs && last.size + bytes.length <= this.#maxSegmentBytes) {
      last.parts.push(bytes);
      last.size += bytes.length;
      return;
    }
    if (bytes.length > 1 && random.chance(splitProbability)) {
      const at = 1 + random.below(bytes.length - 1);
      this.#send(this.#createSegment('data', bytes.subarray(0, at)));
      this.#send(this.#createSegment('data', bytes.subarray(at)));
    } else {
      this.#send(this.#createSegment('data', bytes));
    }
  }

  #createSegment(kind: Segment['kind'], bytes?: Buffer): Segment {
    return { kind, parts: bytes ? [bytes] : [], size: bytes?.length ?? 0, sentAt: this.#context.scheduler.nowUs, event: undefined };
  }

  #send(segment: Segment): void {
    const delayUs = this.#link.delayUs(this.#context.random);
    if (delayUs === undefined) this.#sender.fail('ETIMEDOUT');
    else this.#schedule(segment, delayUs);
  }

  #schedule(segment: Segment, delayUs: number): void {
    const { scheduler } = this.#context;
    const transferUs = Math.ceil((segment.size * 1e6) / this.#link.conditions.bytesPerSecond);
    this.#lastArrival = Math.max(this.#lastArrival, scheduler.nowUs + Math.ceil(delayUs)) + transferUs;
    segment.event = scheduler.schedule(this.#lastArrival - scheduler.nowUs, 'arrival', this.#receiver.kernel, () =>
      this.#processArrival(segment),
    );
    this.#inFlight.push(segment);
  }

  #processArrival(segment: Segment): void {
    segment.event = undefined;
    this.#inFlight.splice(this.#inFlight.indexOf(segment), 1);
    if (this.#context.isCut(this.#link) || this.#held.length > 0 || this.#receiver.isUnreachable) {
      this.#held.push(segment);
      this.waitUntilLinkIsHealed(this.#link);
    } else if (this.#receiver.isClosed) {
      if (segment.kind === 'data') this.#respondWithReset();
    } else {
      this.#receiver.receive(segment.kind, segment.parts.length === 1 ? segment.parts[0]! : Buffer.concat(segment.parts));
    }
  }

  /** Sends a reset, because data has arrived on a closed connection. */
  #respondWithReset(): void {
    const delayUs = this.acknowledgementLink.delayUs(this.#context.random) ?? 0;
    this.#context.scheduler.schedule(delayUs, 'reset', this.#sender.kernel, () => {
      if (!this.#context.isCut(this.acknowledgementLink)) this.#sender.fail('ECONNRESET');
    });
  }

  sendAcknowledgement(count: number): void {
    if (this.#queuedBytes === 0) {
      // Skip the simulated delay of the acknowledgement, because the sender has no queued bytes that wait for it.
      this.#windowUsed -= count;
      return;
    }
    this.#unacknowledged += count;
    if (this.#ackPending) return;
    this.#ackPending = true;
    this.#context.scheduler.schedule(this.acknowledgementLink.delayUs(this.#context.random) ?? 0, 'ack', undefined, () => {
      this.#ackPending = false;
      if (this.#context.isCut(this.acknowledgementLink)) {
        this.waitUntilLinkIsHealed(this.acknowledgementLink);
        return;
      }
      this.#windowUsed -= this.#unacknowledged;
      this.#unacknowledged = 0;
      this.#sender.pump();
    });
  }

  waitUntilLinkIsHealed(link: Link): void {
    link.waiting.add(this);
    this.#timeoutEvent ??= this.#context.scheduler.schedule(acknowledgementTimeoutUs, 'give-up', this.#sender.kernel, () => {
      this.#timeoutEvent = undefined;
      if (this.#held.length === 0 && this.#unacknowledged === 0) return;
      this.#discardHeldSegments();
      this.#sender.fail('ETIMEDOUT');
    });
  }

  #discardHeldSegments(): void {
    this.#held = [];
    this.#unacknowledged = 0;
    this.#cancelTimeout();
  }

  #cancelTimeout(): void {
    if (this.#timeoutEvent) this.#context.scheduler.cancel(this.#timeoutEvent);
    this.#timeoutEvent = undefined;
  }
}
