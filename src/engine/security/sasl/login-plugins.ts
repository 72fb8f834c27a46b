/** Classifies the Java classes that a listener names for its logins: callback handlers, login modules and their options. */
import type { JaasConfig } from './jaas-config.ts';

/**
 * The kind of handler that `sasl.server.callback.handler.class` names. `plugin` means custom Java code, whose rules this broker cannot
 * know.
 */
export type CallbackHandler = 'default' | 'unsigned tokens' | 'signed tokens' | 'plugin';

const kafkaHandlers: ReadonlyMap<string, CallbackHandler> = new Map([
  ['', 'default'],
  ['PlainServerCallbackHandler', 'default'],
  ['ScramServerCallbackHandler', 'default'],
  ['OAuthBearerUnsecuredValidatorCallbackHandler', 'unsigned tokens'],
  ['OAuthBearerValidatorCallbackHandler', 'signed tokens'],
]);
const kafkaPackage = /^org\.apache\.kafka\.(\w+\.)*/;

export function classifyCallbackHandler(className: string): CallbackHandler {
  return kafkaHandlers.get(className.replace(kafkaPackage, '')) ?? 'plugin';
}

/**
 * Whether a login module is a third-party Java class, rather than part of Apache Kafka. Such a class does not verify clients: Kafka runs it
 * only for the broker's own login.
 */
export function isPluginModule({ module }: JaasConfig): boolean {
  return module.includes('.') && !kafkaPackage.test(module);
}

/** The JAAS options that need no warning. Either this broker reads them, or they only affect the broker's own login. */
const harmlessOptions =
  /^(user_.*|username|password|clientId|clientSecret|scope|serviceName|extension_.*|unsecuredLogin.*|ssl\.(keystore\..*|truststore\..*|key\.password|endpoint\.identification\.algorithm))$/;
const validatorOptions = /^unsecuredValidator(PrincipalClaimName|ScopeClaimName|RequiredScope|AllowableClockSkewMs)$/;

/** Whether the options `unsecuredValidator*` apply. They belong to the handler for unsigned tokens, which is Kafka's default. */
export function hasValidatorOptions(handler: CallbackHandler): boolean {
  return handler !== 'signed tokens';
}

/** Lists the parts of `sasl.jaas.config` that have no effect. It omits their values, which may be secrets. */
export function findIgnoredJaasParts(jaas: JaasConfig, handler: CallbackHandler): string[] {
  const isUsed = (name: string) => harmlessOptions.test(name) || (hasValidatorOptions(handler) && validatorOptions.test(name));
  return [...(isPluginModule(jaas) ? [jaas.module] : []), ...[...jaas.options.keys()].filter((name) => !isUsed(name))];
}
