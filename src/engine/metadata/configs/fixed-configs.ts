import {
  alwaysDefault,
  type ConfigScope,
  type ConfigType,
  defineConfig,
  matchingPattern,
  onlyDefault,
  perListener,
  perMechanism,
} from './definition.ts';

const refused = <Name extends string, Scope extends ConfigScope>(name: Name, type: ConfigType, scope: Scope, value: string, why: string) =>
  defineConfig(name, type, value, why, { rule: onlyDefault(value, `${why} Remove the setting if you accept that`), scope });

const replaced = <Name extends string, Type extends ConfigType>(name: Name, type: Type, value: string | boolean, why: string) =>
  defineConfig(name, type, value, why, { substitution: alwaysDefault(why), effect: 'inert' });

/**
 * Broker configs of Apache Kafka that always have their default value here. Any other value is replaced with the default. If the default
 * would be less secure than the given value, the value is rejected instead.
 */
export const fixedConfigs = [
  refused(
    'alter.config.policy.class.name',
    'class',
    'broker',
    '',
    'Java policies are not supported. Without the policy, clients could set any config that ACLs allow.',
  ),
  refused(
    'create.topic.policy.class.name',
    'class',
    'broker',
    '',
    'Java policies are not supported. Without the policy, clients could create any topic that ACLs allow.',
  ),
  refused(
    'client.quota.callback.class',
    'class',
    'broker',
    '',
    'Java quota callbacks are not supported. Without the callback, clients would not be throttled.',
  ),
  refused(
    'principal.builder.class',
    'class',
    'listener',
    'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder',
    'Java principal builders are not supported. With other principals, ACLs would apply to the wrong users.',
  ),
  replaced('config.providers', 'list', '', 'Config providers are not supported. A setting with a placeholder is refused.'),
  refused(
    'security.providers',
    'string',
    'broker',
    '',
    'Java security providers are not supported. Logins and TLS would use other algorithms.',
  ),
  refused(
    'ssl.engine.factory.class',
    'class',
    'listener',
    '',
    'Java TLS engines are not supported. Certificates would be checked by different rules.',
  ),
  defineConfig(
    'sasl.oauthbearer.jwt.validator.class',
    'class',
    'org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator',
    'Java token validators are not supported. Tokens would be checked by different rules. The validators of Apache Kafka are accepted.',
    {
      rule: matchingPattern(
        /^org\.apache\.kafka\.common\.security\.oauthbearer\.(Default|Broker|Client)JwtValidator$/,
        'a validator of Apache Kafka, because Java plugins cannot check tokens here. Remove it, and use the sasl.oauthbearer.* settings',
      ),
      effect: 'inert',
      ...perMechanism,
    },
  ),
  defineConfig(
    'ssl.trustmanager.algorithm',
    'string',
    'PKIX',
    "Java trust managers are not supported. Certificates would be checked by different rules. Java's own algorithms are accepted.",
    {
      rule: matchingPattern(
        /^((Sun|Ibm)?(PKIX|X\.?509))?$/i,
        'PKIX or SunX509, because Java plugins cannot check certificates here. Remove it, and list the trusted certificates in ssl.truststore.location',
      ),
      effect: 'inert',
      dynamic: true,
      ...perListener,
    },
  ),
  replaced(
    'group.share.persister.class.name',
    'string',
    'org.apache.kafka.server.share.persister.DefaultStatePersister',
    'The state of share groups is always stored in __share_group_state.',
  ),
  replaced(
    'transaction.two.phase.commit.enable',
    'boolean',
    false,
    'Two-phase commit is not supported. Producers that ask for it get an error.',
  ),
];
