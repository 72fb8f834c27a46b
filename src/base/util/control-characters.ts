/**
 * Escapes all control characters, for example as `\u001b`. Untrusted text could otherwise forge lines, or send escape sequences to a
 * terminal. Such sequences can rewrite the screen and the clipboard.
 */
export function escapeControlCharacters(text: string): string {
  return text.replace(/\p{Cc}/gu, escapeCharacter);
}

/** Like {@link escapeControlCharacters}, but keeps line breaks and tabs. */
export function escapeTerminalSequences(text: string): string {
  return text.replace(/(?!\t|\r?\n)\p{Cc}/gu, escapeCharacter);
}

function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
