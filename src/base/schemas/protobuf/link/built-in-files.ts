/** The built-in .proto files, which a schema can import without declaring a reference. */
import { toBinary } from '@bufbuild/protobuf';
import * as wkt from '@bufbuild/protobuf/wkt';

export const descriptorPath = 'google/protobuf/descriptor.proto';

const googleFiles = [
  wkt.file_google_protobuf_any,
  wkt.file_google_protobuf_api,
  wkt.file_google_protobuf_compiler_plugin,
  wkt.file_google_protobuf_cpp_features,
  wkt.file_google_protobuf_descriptor,
  wkt.file_google_protobuf_duration,
  wkt.file_google_protobuf_empty,
  wkt.file_google_protobuf_field_mask,
  wkt.file_google_protobuf_go_features,
  wkt.file_google_protobuf_java_features,
  wkt.file_google_protobuf_source_context,
  wkt.file_google_protobuf_struct,
  wkt.file_google_protobuf_timestamp,
  wkt.file_google_protobuf_type,
  wkt.file_google_protobuf_wrappers,
];

/** Builds the field declarations of a message. All fields have the same type, and are numbered from `first`. */
const fields = (type: string, names: string, first = 1) =>
  names
    .split(' ')
    .map((name, index) => `${type} ${name} = ${first + index};`.trim())
    .join(' ');
const values = (names: string) => fields('', names, 0);
const imports = (name: string) => `import "google/protobuf/${name}.proto";`;

const googleTypes = {
  calendar_period: `enum CalendarPeriod { ${values('CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR')} }`,
  color: `${imports('wrappers')} message Color { ${fields('float', 'red green blue')} google.protobuf.FloatValue alpha = 4; }`,
  date: `message Date { ${fields('int32', 'year month day')} }`,
  datetime: `${imports('duration')}
    message DateTime {
      ${fields('int32', 'year month day hours minutes seconds nanos')}
      oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }
    }
    message TimeZone { ${fields('string', 'id version')} }`,
  dayofweek: `enum DayOfWeek { ${values('DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY')} }`,
  decimal: 'message Decimal { string value = 1; }',
  expr: `message Expr { ${fields('string', 'expression title description location')} }`,
  fraction: `message Fraction { ${fields('int64', 'numerator denominator')} }`,
  interval: `${imports('timestamp')} message Interval { ${fields('google.protobuf.Timestamp', 'start_time end_time')} }`,
  latlng: `message LatLng { ${fields('double', 'latitude longitude')} }`,
  localized_text: `message LocalizedText { ${fields('string', 'text language_code')} }`,
  money: 'message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }',
  month: `enum Month { ${values('MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER')} }`,
  phone_number: `message PhoneNumber {
      message ShortCode { ${fields('string', 'region_code number')} }
      oneof kind { string e164_number = 1; ShortCode short_code = 2; }
      string extension = 3;
    }`,
  postal_address: `message PostalAddress {
      int32 revision = 1;
      ${fields('string', 'region_code language_code postal_code sorting_code administrative_area locality sublocality', 2)}
      ${fields('repeated string', 'address_lines recipients', 9)}
      string organization = 11;
    }`,
  quaternion: `message Quaternion { ${fields('double', 'x y z w')} }`,
  timeofday: `message TimeOfDay { ${fields('int32', 'hours minutes seconds nanos')} }`,
};

const metaTargets = { File: 'file', Message: 'message', Field: 'field', Enum: 'enum', EnumValue: 'enum_value' };

const texts = new Map([
  ...Object.entries(googleTypes).map(([name, text]) => [`google/type/${name}.proto`, `package google.type; ${text}`] as const),
  [
    'confluent/meta.proto',
    `package confluent; ${imports('descriptor')}
    message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
    message Rule { ${fields('string', 'name doc expr sql')} }
    ${Object.entries(metaTargets)
      .map(([kind, name]) => `extend google.protobuf.${kind}Options { Meta ${name}_meta = 1088; }`)
      .join('\n')}`,
  ],
  ['confluent/type/decimal.proto', 'package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }'],
  ['confluent/type/variant.proto', `package confluent.type; message Variant { ${fields('bytes', 'metadata value')} }`],
  // Confluent's Python and JavaScript clients have used this path.
  ['confluent/types/decimal.proto', 'import public "confluent/type/decimal.proto";'],
]);

/** The text or the base64 descriptor of a built-in file. */
export function findBuiltInFile(path: string): string | undefined {
  if (texts.has(path)) return `syntax = "proto3"; ${texts.get(path)}`;
  const file = googleFiles.find(({ proto }) => proto.name === path);
  return file && Buffer.from(toBinary(wkt.FileDescriptorProtoSchema, file.proto)).toString('base64');
}

export function isBuiltInFile(path: string): boolean {
  return texts.has(path) || googleFiles.some(({ proto }) => proto.name === path);
}
