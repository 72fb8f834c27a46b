const pauseMs = 250;

/** Waits for a pause in typing, before a request that checks the input. @throws if the user types more in the meantime */
export async function untilTypingPauses(signal: AbortSignal): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, pauseMs));
  signal.throwIfAborted();
}
