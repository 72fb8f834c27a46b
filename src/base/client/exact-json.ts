/** `JSON.rawJSON` inserts text into the JSON output unchanged. Node supports this function, but its type is not declared yet. */
const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };

/** Serializes a value to JSON. Writes bigints, such as offsets, as numbers with all their digits. */
export function exactJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => (typeof each === 'bigint' ? rawJSON(String(each)) : each));
}
