import { finishSteps, type Steps, shortText } from '#util';

/** A parsed JSON value. `at` is the index of its first character in the text. */
export type JsonNode = JsonObject | JsonArray | JsonString | JsonNumber | JsonBoolean | JsonNull;

/** A JSON object. Members are in the order of the text. A repeated key keeps its first position and its last value. */
export interface JsonObject {
  readonly type: 'object';
  readonly at: number;
  readonly members: ReadonlyMap<string, JsonNode>;
}

export interface JsonArray {
  readonly type: 'array';
  readonly at: number;
  readonly items: readonly JsonNode[];
}

export interface JsonString {
  readonly type: 'string';
  readonly at: number;
  readonly value: string;
}

/** `text` is the number as it was written, so no digit is lost. */
export interface JsonNumber {
  readonly type: 'number';
  readonly at: number;
  readonly text: string;
}

export interface JsonBoolean {
  readonly type: 'boolean';
  readonly at: number;
  readonly value: boolean;
}

export interface JsonNull {
  readonly type: 'null';
  readonly at: number;
}

export interface PrintOptions {
  readonly sortsKeys?: boolean | undefined;
  /** Formats a number. By default, a number is printed as it was written. */
  readonly printNumber?: ((text: string) => string) | undefined;
}

/** Prints JSON without white space. */
export function* printJsonInSteps(root: JsonNode, { sortsKeys, printNumber }: PrintOptions = {}): Steps<string> {
  let text = '';
  const pending: (JsonNode | string)[] = [root];
  for (let count = 1; pending.length > 0; count++) {
    if (count % 1024 === 0) yield;
    const node = pending.pop()!;
    if (typeof node === 'string') text += node;
    else if (node.type === 'object') {
      const keys = [...node.members.keys()];
      if (sortsKeys) keys.sort();
      text += '{';
      pending.push('}');
      for (let index = keys.length - 1; index >= 0; index--) {
        if (index % 1024 === 1023) yield;
        pending.push(node.members.get(keys[index]!)!, `${index > 0 ? ',' : ''}${JSON.stringify(keys[index])}:`);
      }
    } else if (node.type === 'array') {
      text += '[';
      pending.push(']');
      for (let index = node.items.length - 1; index >= 0; index--) {
        pending.push(node.items[index]!);
        if (index > 0) pending.push(',');
      }
    } else if (node.type === 'number') text += printNumber?.(node.text) ?? node.text;
    else text += node.type === 'null' ? 'null' : JSON.stringify(node.value);
  }
  return text;
}

/** Like {@link printJsonInSteps}, but runs synchronously to the end. */
export function printJson(node: JsonNode, options?: PrintOptions): string {
  return finishSteps(printJsonInSteps(node, options));
}

/** Describes a value for an error message, in a few characters: `"ten"`, `12`, `an object`. */
export function describeJson(node: JsonNode): string {
  if (node.type === 'object' || node.type === 'array') return `an ${node.type}`;
  if (node.type === 'string') return quote(node.value);
  return node.type === 'number' ? shortText(node.text, 60) : printJson(node);
}

/** Quotes a client's text for an error message, and shortens it. */
export function quote(text: string): string {
  return JSON.stringify(shortText(text, 60));
}
