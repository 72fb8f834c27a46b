/** Removes the numbers and ids from a message, so that two messages with the same reason compare as equal. */
export function shapeOfMessage(message: string): string {
  return message.replaceAll(/[\da-f-]{8,}|\d+/g, '');
}
