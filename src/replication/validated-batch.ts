declare const validated: unique symbol;

/**
 * One record batch of a client that has passed all rules for produced batches. Logs, followers and consumers rely on these rules without
 * checking them again. Only the broker's `BatchValidator` creates this type.
 */
export type ValidatedBatch = Buffer & { readonly [validated]: true };
