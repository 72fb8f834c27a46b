import type { NetworkError } from './network-errors.ts';

/** Stores the event handlers of a `Connection`, except for the data handler, because setting that handler starts reading. */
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
