/** The enums of google/protobuf/descriptor.proto. Where an enum is written as an array, the index of each name is its enum number. */
export const labels = [undefined, 'optional', 'required', 'repeated'] as const;
export const visibilities = [undefined, 'local', 'export'] as const;
export const typeCodes = { group: 10, message: 11, enum: 14 } as const;
