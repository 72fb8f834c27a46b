import type { Steps } from '#util';
import type { JsonNode } from '../json-text/index.ts';
import { schemaLimits } from '../model/limits.ts';
import { Pacer } from './pacer.ts';
import { type AvroType, fitsInteger } from './types.ts';

/**
 * Checks the defaults of one schema with the rules of Apache Avro 1.12. The default of a union may match any branch. Any string is a valid
 * default for an enum or a fixed type.
 */
export class DefaultChecker {
  /**
   * Whether the check has exceeded a limit. Limits are needed because nested unions of records can take exponential time. Once this is
   * true, all defaults count as invalid.
   */
  isOverLimit = false;
  #work = 0;
  readonly #pacer = new Pacer();

  *isValid(type: AvroType, node: JsonNode, depth = 0): Steps<boolean> {
    if (this.#pacer.isDue()) yield;
    this.isOverLimit ||= ++this.#work > schemaLimits.maxPayloadWork || depth > schemaLimits.maxDepth;
    if (this.isOverLimit) return false;
    switch (type.kind) {
      case 'null':
      case 'boolean':
        return node.type === type.kind;
      case 'int':
      case 'long':
        return node.type === 'number' && /^-?\d{1,19}$/.test(node.text) && fitsInteger(type.kind, BigInt(node.text));
      case 'float':
      case 'double':
        return node.type === 'number';
      case 'union':
        for (const branch of type.branches) if (yield* this.isValid(branch, node, depth)) return true;
        return false;
      case 'array':
        return node.type === 'array' && (yield* this.#areValid(type.items, node.items, depth + 1));
      case 'map':
        return node.type === 'object' && (yield* this.#areValid(type.items, node.members.values(), depth + 1));
      case 'record':
        if (node.type !== 'object') return false;
        this.#work += type.fields.length;
        if (this.#pacer.isDue(type.fields.length >> 3)) yield;
        for (const field of type.fields) {
          const member = node.members.get(field.name);
          // A field may be missing from the value if the field has its own default. That default is checked separately.
          if (member === undefined ? field.default === undefined : !(yield* this.isValid(field.type, member, depth + 1))) return false;
        }
        return true;
      default:
        return node.type === 'string';
    }
  }

  *#areValid(type: AvroType, nodes: Iterable<JsonNode>, depth: number): Steps<boolean> {
    for (const node of nodes) if (!(yield* this.isValid(type, node, depth))) return false;
    return true;
  }
}
