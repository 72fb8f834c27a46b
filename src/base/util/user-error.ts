/** An error that the user can act on. Its message is complete, so the command line prints it without a stack trace. */
export class UserError extends Error {
  /** Lines to print below the message, such as commands that solve the problem. */
  readonly help: string | undefined;

  constructor(message: string, options?: ErrorOptions & { readonly help?: string }) {
    super(message, options);
    this.help = options?.help;
  }
}

/** An error for an invalid setting, variable or file that the user has provided. A retry would fail again. */
export class InvalidInputError extends UserError {}
