import type { NetworkError } from './network-errors.ts';

/** Stores the event handlers of a `Connection`. The data handler is not stored here, because setting it also starts reading. */
export abstract class ConnectionEvents {
  protected connectHandler: (() => void) | undefined;
  protected endHandler: (() => void) | undefined;
  protected drainHandler: (() => void) | undefined;
  protected closeHandler: ((error?: NetworkError) => void) | undefined;

  onConnect(handler: () => void): void {
    this.connectHandler = handler;
  }

  onEnd(handler: () => void): void {
    this.endHandler = handler;
  }

  onDrain(handler: () => void): void {
    this.drainHandler = handler;
  }

  onClose(handler: (error?: NetworkError) => void): void {
    this.closeHandler = handler;
  }
}
