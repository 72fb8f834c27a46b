declare const validated: unique symbol;

/**
 * One record batch of a producer, or the batches of a restore, after they have passed all rules. Logs, followers and consumers rely on these
 * rules without checking them again. Only the broker's `BatchValidator` creates this type.
 */
export type ValidatedBatch = Buffer & { readonly [validated]: true };
