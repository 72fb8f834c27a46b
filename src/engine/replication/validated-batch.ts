import type { RecordBatch } from '#protocol';

declare const validated: unique symbol;

/**
 * Records that have passed all rules. Logs, followers and consumers rely on these rules without checking them again. Only the broker's
 * `BatchValidator` creates this type.
 */
type Validated<Records> = Records & { readonly [validated]: true };

/** The batch of a producer. It can be appended once. */
export type ValidatedBatch = Validated<RecordBatch>;

/** Batches whose headers the log still has to read, such as those of a restore. */
export type ValidatedBytes = Validated<Buffer>;
