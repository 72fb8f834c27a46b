/** The parts of the command `explore` that need no terminal. They are separate from ../index.ts, which every test cluster loads. */
export { ExpectedOutput, type KeyRules } from './expected-output.ts';
export { fieldsOf, isRandomId, type Result, resultOfLine } from './fields.ts';
export { type ProcessOptions, ServiceProcess } from './service-process.ts';
