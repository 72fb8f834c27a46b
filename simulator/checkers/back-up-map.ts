/** Copies the entries of a map. Returns a function that gives the map these entries again. */
export function backUpMap<Key, Value>(map: Map<Key, Value>): () => void {
  const entries = [...map];
  return () => {
    map.clear();
    for (const [key, value] of entries) map.set(key, value);
  };
}
