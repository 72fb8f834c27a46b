import Type from 'typebox';
import { PayloadError, RegistryError } from '#schemas/model/errors.ts';
import { HttpProblem, quote } from '../errors/problem.ts';
import { SubjectRights } from '../registry/subject-rights.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { text } from '../route/schemas.ts';
import { payloadRunnerOf } from './codecs.ts';

export const exampleRoute: Route = jsonRoute({
  id: 'getSchemaExample',
  method: 'GET',
  path: '/v1/subjects/{subject}/versions/{version}/example',
  tag: 'Schemas',
  summary: 'Generate an example for a schema',
  description: 'The example is JSON that the schema can encode. To write it, send it as a value with `valueSchemaId` and `valueMessage`.',
  params: Type.Object({
    subject: text('text'),
    version: text('identifier', { pattern: '^(latest|[1-9][0-9]{0,8})$', description: 'A number, or `latest`', examples: ['latest'] }),
  }),
  query: Type.Object({ message: Type.Optional(text('text', { description: 'One of `messages`. Default: the first' })) }),
  response: Type.Object(
    {
      id: Type.Integer(),
      version: Type.Integer(),
      type: Type.String({ description: '`AVRO`, `PROTOBUF` or `JSON`' }),
      messages: Type.Array(Type.String(), { description: 'Full names of the types that a key or value can have' }),
      json: Type.String({ description: 'The example as text, so that large numbers stay exact' }),
    },
    { title: 'SchemaExample' },
  ),
  async handle({ params: { subject, version }, query: { message } }, context) {
    const rights = new SubjectRights(context);
    await rights.authorize('read', subject);
    const codecs = await context.registries.codecs(context.clock);
    const codec = await codecs.findVersion(subject, version === 'latest' ? version : Number(version), { isCurrent: true });
    if (codec === undefined) throw new RegistryError('VERSION_NOT_FOUND', `Subject ${quote(subject)} has no version ${version}.`);
    // Authorize all subjects that have this schema, because the requested subject may be an alias of another subject.
    await rights.authorizeAll('read', [...codec.subjects]);
    const { type, recordNames } = codec.schema;
    if (message !== undefined && !recordNames.includes(message))
      throw new RegistryError('SCHEMA_NOT_FOUND', `Schema ${codec.id} has no message ${quote(message)}.`);
    try {
      const json = await payloadRunnerOf(context).run(codec, { action: 'example', recordName: message });
      return { id: codec.id, version: codec.version, type, messages: [...recordNames], json };
    } catch (error) {
      throw error instanceof PayloadError ? new HttpProblem(422, 'INVALID_SCHEMA', `The schema has no example: ${error.message}`) : error;
    }
  },
});
