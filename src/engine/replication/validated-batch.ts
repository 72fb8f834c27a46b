import type { RecordBatch } from '#protocol';

declare const validated: unique symbol;

/**
 * Records that have passed all validation rules. Logs, followers and consumers rely on these rules without checking them again. Only the
 * broker's `BatchValidator` creates this type.
 */
type Validated<Records> = Records & { readonly [validated]: true };

/** A validated batch from a producer. It can be appended only once. */
export type ValidatedBatch = Validated<RecordBatch>;

/** Validated batches as raw bytes, such as the batches of a restore. The log still has to parse their headers. */
export type ValidatedBytes = Validated<Buffer>;
