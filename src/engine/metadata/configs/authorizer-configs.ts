import { defineConfig } from './definition.ts';

/** Kafka's authorizer class, and the only one that this broker has. */
const standardAuthorizerClass = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

/** Configs of the authorizer, which decides what clients may do. */
export const authorizerConfigs = [
  defineConfig(
    'authorizer.class.name',
    'string',
    '',
    `Set to ${standardAuthorizerClass} to authorize clients with ACLs. Without an authorizer, every client has full access.`,
    { rule: { accepts: (value) => value === '' || value === standardAuthorizerClass, text: `${standardAuthorizerClass}, or empty` } },
  ),
  defineConfig(
    'super.users',
    'string',
    '',
    'Principals with full access, separated by semicolons, as in User:admin;User:CN=ops,O=Example.',
  ),
  defineConfig(
    'allow.everyone.if.no.acl.found',
    'boolean',
    false,
    'Whether all clients may access resources that have no ACLs. As soon as a resource has an ACL, clients need an ACL that allows the access.',
  ),
  defineConfig(
    'audit.log.file',
    'string',
    '',
    'File for the audit log, with one JSON object per line: logins, joins, changes and denials. It can be rotated at any time. By default, the broker prints the audit log. Apache Kafka does not have this config.',
  ),
];
