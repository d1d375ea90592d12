/** A problem with the operator's installation. The message says how to fix it. */
export class OperatorError extends Error {}
