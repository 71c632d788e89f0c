import { after, before } from 'node:test'

/** Turns stack traces off for the tests of a file. Most of their requests are refused, and nobody reads the traces of refusals. */
export function withoutStackTraces(): void {
  const { stackTraceLimit } = Error
  before(() => {
    Error.stackTraceLimit = 0
  })
  after(() => {
    Error.stackTraceLimit = stackTraceLimit
  })
}
