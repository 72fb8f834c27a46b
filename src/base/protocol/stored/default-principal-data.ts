import { bool, defineMessage, string } from '../schema/index.ts';

/** The principal of a client. When a broker forwards a client's request to the controller, the Envelope request contains this principal. */
export const defaultPrincipalData = defineMessage({
  name: 'DefaultPrincipalData',
  versions: '0',
  flexible: '0+',
  fields: { type: string('identifier'), name: string('principal'), tokenAuthenticated: bool() },
});
