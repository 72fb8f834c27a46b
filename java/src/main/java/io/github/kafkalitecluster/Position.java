package io.github.kafkalitecluster;

/**
 * The place of a written record in its topic.
 *
 * @param partition the partition of the record
 * @param offset the offset of the record
 */
public record Position(int partition, long offset) {}
