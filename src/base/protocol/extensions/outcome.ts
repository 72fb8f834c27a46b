import { errorCode, string } from '../schema/index.ts';

/** The error fields of a response of a private API. */
export const outcome = () => ({ errorCode: errorCode(), errorMessage: string({ nullable: '0+', default: null }) });
