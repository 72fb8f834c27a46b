import type { MetadataImage } from '#metadata';

/**
 * Caches the last result of a check that visits all partitions. Such a check takes many milliseconds, and anyone may request /readyz. The
 * check runs again when the image or the arguments change. The arguments must be JSON values.
 */
export function oncePerImage<Arguments extends unknown[], Result>(
  check: (image: MetadataImage, ...more: Arguments) => Result,
): (image: MetadataImage, ...more: Arguments) => Result {
  let last: { readonly image: MetadataImage; readonly key: string; readonly result: Result } | undefined;
  return (image, ...more) => {
    const key = JSON.stringify(more);
    if (last?.image !== image || last.key !== key) last = { image, key, result: check(image, ...more) };
    return last.result;
  };
}
