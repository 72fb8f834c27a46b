/** Checks of the word count of Kafka Streams. The input is lines of words, and the output is the committed counts of each word. */

/** Returns the words that Kafka Streams has not counted completely yet. */
export function findUncounted(input: readonly string[], counts: ReadonlyMap<string, readonly number[]>): string[] {
  return [...countWords(input)].filter(([word, count]) => (counts.get(word)?.length ?? 0) < count).map(([word]) => word);
}

/** The counts of each word must be 1, 2, 3 and so on, and never more than the input has. Read the input after the output. */
export function findWrongCounts(input: readonly string[], counts: ReadonlyMap<string, readonly number[]>): string[] {
  const expected = countWords(input);
  return [...counts].flatMap(([word, found]) => {
    const wrong = found.findIndex((count, index) => count !== index + 1);
    if (wrong >= 0) return `output ${wrong + 1} for the word ${word} has the count ${found[wrong]}`;
    const inInput = expected.get(word) ?? 0;
    return found.length > inInput ? `the word ${word} was counted ${found.length} times, but the input has it ${inInput} times` : [];
  });
}

function countWords(input: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const line of input) for (const word of line.split(' ')) counts.set(word, (counts.get(word) ?? 0) + 1);
  return counts;
}
