import type { ErrorName } from '../errors.ts';
import type { StringKind } from './string-kinds.ts';
import { everyVersion, intersectVersions, parseVersions, type VersionRange } from './versions.ts';

/** Type of a field in Kafka's protocol. */
export type FieldKind = ScalarKind | 'array' | 'struct';
export type ScalarKind =
  'int8' | 'int16' | 'int32' | 'int64' | 'uint16' | 'float64' | 'bool' | 'string' | 'bytes' | 'records' | 'uuid' | 'errorCode';

/** Options of a field. Their names and the syntax of version ranges are the same as in Kafka's message definitions. */
export interface FieldOptions<T> {
  /** Message versions that contain the field. Default: all versions */
  readonly versions?: string;
  /** Tag number of a tagged field. Tagged fields with their default value are not encoded. */
  readonly tag?: number;
  /** Versions in which a field with a `tag` is encoded as a tagged field. Default: all versions of the field */
  readonly taggedVersions?: string;
  /** Value of the field after decoding a version that does not contain it. Default: zero, empty, or a struct of defaults */
  readonly default?: T;
  /**
   * Decides what happens when a message is encoded in a version that lacks this field. If true, the value is silently dropped. If false,
   * encoding fails unless the field has its default value.
   */
  readonly ignorable?: boolean;
}

export interface NullableOptions<T> extends FieldOptions<T | null> {
  /** Versions in which the field may be null. */
  readonly nullable?: string;
}

export interface ArrayOptions extends NullableOptions<never> {
  /**
   * Merges repeated elements when the array is decoded, so that a small request cannot cause a huge response or repeated work. For an array
   * of structs, this option lists the fields that identify an element. For other arrays, it is true.
   */
  readonly unique?: true | readonly string[];
}

export interface StringOptions extends NullableOptions<string> {
  /**
   * With 'none', the string is never encoded as a compact string, even in flexible versions. The client id in request headers needs this
   * option.
   */
  readonly flexible?: 'none';
}

type NoOptions = Record<never, never>;

/** Definition of a message field: its encoding, its versions and its TypeScript types. `types` exists only at compile time. */
export interface Field<Decoded = unknown, Input = unknown, Omittable extends boolean = boolean> {
  readonly kind: FieldKind;
  readonly versions: VersionRange;
  readonly nullable: VersionRange | undefined;
  readonly tag: number | undefined;
  readonly taggedVersions: VersionRange | undefined;
  /** Value of the option `default`; undefined if the option is missing. */
  readonly explicitDefault: unknown;
  readonly ignorable: boolean;
  /** True if the field never has a compact length, even in flexible versions. */
  readonly neverFlexible: boolean;
  /**
   * The kind of the string, such as topic name or group id, which determines its limits. Undefined if the field is not a string, or if
   * clients never send the string.
   */
  readonly stringKind: StringKind | undefined;
  /** Value of the option `unique`; empty if the elements are not structs. */
  readonly unique: readonly string[] | undefined;
  /** Type of the elements if the field is an array. */
  readonly element: Field | undefined;
  /** Fields of the struct if the field is a struct. */
  readonly fields: Fields | undefined;
  readonly types?: { readonly decoded: Decoded; readonly input: Input; readonly omittable: Omittable };
}

/** The fields of a message or struct, in the order in which they are encoded. */
export interface Fields {
  readonly [name: string]: Field;
}

type TypesOf<F> = F extends { readonly types?: infer T } ? NonNullable<T> : never;
type DecodedField<F> = TypesOf<F> extends { readonly decoded: infer T } ? T : never;
type InputField<F> = TypesOf<F> extends { readonly input: infer T } ? T : never;
type OmittableKeys<F> = { [K in keyof F]: TypesOf<F[K]> extends { readonly omittable: true } ? K : never }[keyof F];

/** Type of a decoded object. It has all fields, including those that the decoded version lacks. */
export type DecodedObject<F> = { -readonly [K in keyof F]: DecodedField<F[K]> };
/** Type of an object to encode. Fields with the option `default`, `versions`, `tag` or `nullable` can be omitted. */
export type InputObject<F> = { readonly [K in Exclude<keyof F, OmittableKeys<F>>]: InputField<F[K]> } & {
  readonly [K in OmittableKeys<F>]?: InputField<F[K]>;
};

type IsOmittable<O> = [Extract<keyof O, 'versions' | 'tag' | 'nullable' | 'default'>] extends [never] ? false : true;
type NullableType<T, O> = O extends { readonly nullable: string } ? T | null : T;
type Scalar<T, O> = Field<NullableType<T, O>, NullableType<T, O>, IsOmittable<O>>;

function field(
  kind: FieldKind,
  options: StringOptions | ArrayOptions | NullableOptions<unknown> = {},
  inner: { element?: Field; fields?: Fields; stringKind?: StringKind } = {},
): Field {
  const versions = options.versions === undefined ? everyVersion : parseVersions(options.versions);
  const within = (text: string | undefined) => intersectVersions(versions, text === undefined ? everyVersion : parseVersions(text));
  return {
    kind,
    versions,
    nullable: options.nullable === undefined ? undefined : within(options.nullable),
    tag: options.tag,
    taggedVersions: options.tag === undefined ? undefined : within(options.taggedVersions),
    explicitDefault: options.default,
    ignorable: options.ignorable ?? false,
    neverFlexible: 'flexible' in options && options.flexible === 'none',
    unique: 'unique' in options ? (options.unique === true ? [] : options.unique) : undefined,
    stringKind: inner.stringKind,
    element: inner.element,
    fields: inner.fields,
  };
}

export function int8<const O extends FieldOptions<number> = NoOptions>(options?: O): Scalar<number, O> {
  return field('int8', options) as Scalar<number, O>;
}

export function int16<const O extends FieldOptions<number> = NoOptions>(options?: O): Scalar<number, O> {
  return field('int16', options) as Scalar<number, O>;
}

export function int32<const O extends FieldOptions<number> = NoOptions>(options?: O): Scalar<number, O> {
  return field('int32', options) as Scalar<number, O>;
}

/** An int64 field, decoded as a `bigint`, so that offsets, timestamps and producer ids keep their precision. */
export function int64<const O extends FieldOptions<bigint> = NoOptions>(options?: O): Scalar<bigint, O> {
  return field('int64', options) as Scalar<bigint, O>;
}

export function uint16<const O extends FieldOptions<number> = NoOptions>(options?: O): Scalar<number, O> {
  return field('uint16', options) as Scalar<number, O>;
}

export function float64<const O extends FieldOptions<number> = NoOptions>(options?: O): Scalar<number, O> {
  return field('float64', options) as Scalar<number, O>;
}

export function bool<const O extends FieldOptions<boolean> = NoOptions>(options?: O): Scalar<boolean, O> {
  return field('bool', options) as Scalar<boolean, O>;
}

/**
 * A string field of up to 32,767 bytes in UTF-8. If clients send the string, the definition must name its kind, such as 'topicName'. The
 * kind determines the limits for the string.
 */
export function string<const O extends StringOptions = NoOptions>(kind: StringKind, options?: O): Scalar<string, O>;
export function string<const O extends StringOptions = NoOptions>(options?: O): Scalar<string, O>;
export function string(first?: StringKind | StringOptions, options?: StringOptions): Field {
  return typeof first === 'string' ? field('string', options, { stringKind: first }) : field('string', first);
}

/** A field of arbitrary bytes, decoded as a view of the frame without copying. */
export function bytes<const O extends NullableOptions<Buffer> = NoOptions>(options?: O): Scalar<Buffer, O> {
  return field('bytes', options) as Scalar<Buffer, O>;
}

/** Bytes that are not in memory, such as a part of a log file. An encoded message contains this object in place of the bytes. */
export interface ExternalBytes {
  readonly length: number;
}

/**
 * A field that contains record batches. It differs from {@link bytes} in two ways. The default is null if the field is nullable. The
 * batches to encode do not have to be in memory: they can be a part of a log file.
 */
export function records<const O extends NullableOptions<Buffer> = NoOptions>(
  options?: O,
): Field<NullableType<Buffer, O>, NullableType<Buffer | ExternalBytes, O>, IsOmittable<O>> {
  return field('records', options) as Field<NullableType<Buffer, O>, NullableType<Buffer | ExternalBytes, O>, IsOmittable<O>>;
}

/** A UUID field, decoded to Kafka's text form: 22 characters of base64url. */
export function uuid<const O extends FieldOptions<string> = NoOptions>(options?: O): Scalar<string, O> {
  return field('uuid', options) as Scalar<string, O>;
}

/** An int16 field with an error code, decoded to the name of the error. Unknown codes are decoded as UNKNOWN_SERVER_ERROR. */
export function errorCode<const O extends FieldOptions<ErrorName> = NoOptions>(options?: O): Scalar<ErrorName, O> {
  return field('errorCode', options) as Scalar<ErrorName, O>;
}

type ArrayOf<E, O> = E extends Field
  ? Field<NullableType<DecodedField<E>[], O>, NullableType<readonly InputField<E>[], O>, IsOmittable<O>>
  : Field<NullableType<DecodedObject<E>[], O>, NullableType<readonly InputObject<E>[], O>, IsOmittable<O>>;

/** An array field. `element` is the definition of a field, or an object of fields for an array of structs. */
export function array<E extends Field | Fields, const O extends ArrayOptions = NoOptions>(element: E, options?: O): ArrayOf<E, O> {
  return field('array', options, { element: isField(element) ? element : struct(element) }) as ArrayOf<E, O>;
}

/** A struct field, which groups other fields. */
export function struct<F extends Fields, const O extends NullableOptions<never> = NoOptions>(
  fields: F,
  options?: O,
): Field<NullableType<DecodedObject<F>, O>, NullableType<InputObject<F>, O>, IsOmittable<O>> {
  return field('struct', options, { fields }) as Field<NullableType<DecodedObject<F>, O>, NullableType<InputObject<F>, O>, IsOmittable<O>>;
}

/**
 * Returns true for the definition of a single field, and false for an object that maps names to fields. Note that such an object may
 * contain a field named `kind`.
 */
function isField(value: Field | Fields): value is Field {
  return typeof value.kind === 'string';
}
