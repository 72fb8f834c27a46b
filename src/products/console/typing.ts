const pauseMs = 250;

/**
 * Waits until the user stops typing for a moment. Call it before a request that checks the input. @throws if the user types more in the
 * meantime
 */
export async function untilTypingPauses(signal: AbortSignal): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, pauseMs));
  signal.throwIfAborted();
}
