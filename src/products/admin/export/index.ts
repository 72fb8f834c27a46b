/** Turns records into the rows of a Parquet or NDJSON file, with columns from their schemas. */
export { ExportSchemas } from './export-schemas.ts';
export { type ExportFormat, exportFormats } from './formats.ts';
export { RowWriter } from './row-writer.ts';
