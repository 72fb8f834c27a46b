/** A JSON record with words and numbers, which compresses about as well as the events of real services. */
export function jsonRecord(seed: number, recordBytes: number): string {
  const words = ['order', 'customer', 'amount', 'paid', 'shipped', 'Berlin', 'Paris', 'blue', 'red', 'large'];
  let state = seed + 1;
  const next = (below: number) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % below;
  };
  let text = '{';
  while (text.length < recordBytes - 40) text += `"${words[next(10)]}":"${words[next(10)]} ${next(100_000)}",`;
  return `${text}"end":0}`.padEnd(recordBytes);
}
