/**
 * Makes a bounded copy of a text, for a message or for memory that outlives a connection. A longer text is cut between two characters, and
 * ends with "...". A short text is copied too, because a substring keeps the whole string that it was taken from in memory.
 * @param maxLength in UTF-16 code units, without the dots
 */
export function shortText(text: string, maxLength = 200): string {
  const end = (text.codePointAt(maxLength - 1) ?? 0) > 0xffff ? maxLength - 1 : maxLength;
  return (text.length <= maxLength ? text : `${text.slice(0, end)}...`).split('').join('');
}
