import { type PayloadRunner, RecordDecoder, type SchemaAccess, SharingRunner } from '#client';
import type { Codec } from '#schemas';
import { resourceOfSubject, SubjectRights } from '../registry/subject-rights.ts';
import type { RouteContext } from '../route/context.ts';

/** Creates the decoder of one request. Authorize the client for a topic before decoding its records. */
export function createDecoder(context: RouteContext): RecordDecoder {
  return new RecordDecoder(schemaAccessOf(context));
}

/**
 * Gives a client access to schemas. The client must already be authorized to read or write the topic. Authorization results are cached per
 * codec (parsed schema). Codecs are replaced regularly, so the authorization is checked again from time to time.
 */
export function schemaAccessOf(context: RouteContext): SchemaAccess {
  const { clock, registries, cluster } = context;
  let verdicts: WeakMap<Codec, boolean> | undefined;
  return {
    clock,
    hasRegistry: () => registries.mayHaveSchemas(cluster),
    codecs: () => registries.codecs(clock),
    contextOf: (topic) => registries.contextOf(cluster, topic),
    payloads: payloadRunnerOf(context),
    mayRead(codec, topic) {
      if (codec.allSubjects.has(`${topic}-value`) || codec.allSubjects.has(`${topic}-key`)) return true;
      verdicts ??= new WeakMap();
      return verdicts.get(codec) ?? mayReadOneOf([...codec.allSubjects], topic, context).then((may) => verdicts!.set(codec, may) && may);
    },
  };
}

export function payloadRunnerOf({ clock, quota, decoded }: RouteContext): PayloadRunner {
  return new SharingRunner(clock, quota.user, (busyMs) => quota.countBusyTime(busyMs), decoded);
}

async function mayReadOneOf(subjects: readonly string[], topic: string, context: RouteContext): Promise<boolean> {
  const resources = subjects.map(resourceOfSubject);
  if (resources.some((resource) => resource !== 'cluster' && resource.topic === topic)) return true;
  return (await new SubjectRights(context).filter(subjects, (subject) => subject)).length > 0;
}
