import { createDefaultFactory } from './defaults.ts';
import type { Field, Fields } from './fields.ts';
import type { Message } from './message.ts';
import { convertFields } from './specialized.ts';

type AddDefaultsFunction = (value: unknown) => unknown;

const addDefaultsByFields = new WeakMap<Fields, AddDefaultsFunction>();

/**
 * Returns a copy of a message in which missing fields have their defaults, as if the message had been encoded and decoded. A broker calls
 * this for requests that it sends to itself, because those requests are never encoded.
 */
export function withDefaults<D, I>(message: Message<D, I>, value: I): D {
  return cachedAddDefaults(message.fields)(value) as D;
}

function cachedAddDefaults(fields: Fields): AddDefaultsFunction {
  let addDefaults = addDefaultsByFields.get(fields);
  if (addDefaults === undefined) {
    addDefaults = compileAddDefaults(fields);
    addDefaultsByFields.set(fields, addDefaults);
  }
  return addDefaults;
}

function compileAddDefaults(fields: Fields): AddDefaultsFunction {
  const converters = Object.values(fields).map((field) => {
    const makeDefault = createDefaultFactory(field);
    const inner = addDefaultsOfChildren(field);
    if (inner === undefined) return (value: unknown) => (value === undefined ? makeDefault() : value);
    return (value: unknown) => (value === undefined ? makeDefault() : value === null ? value : inner(value));
  });
  return convertFields(Object.keys(fields), converters) as AddDefaultsFunction;
}

function addDefaultsOfChildren(field: Field): AddDefaultsFunction | undefined {
  if (field.kind === 'struct') return cachedAddDefaults(field.fields!);
  if (field.kind !== 'array') return undefined;
  const { element } = field;
  if (element?.kind !== 'struct') return undefined;
  const inner = cachedAddDefaults(element.fields!);
  return (values) => (values as unknown[]).map(inner);
}
