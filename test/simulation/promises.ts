/** What Cairn promises, whatever fails. A simulated history that breaks a promise names it, and each is the title of a test. */
export const PROMISES = {
  1: 'every acknowledged publish is readable, byte for byte, after any single crash',
  2: 'no download of a whole file is completed whose digest was not verified against a committed record',
  3: 'a current record refers only to blobs that exist with the recorded size and digest',
  4: 'at most one digest is ever seen for a path, even after a removal, unless redeploy is allowed there',
  5: 'a version is visible in all its views or in none',
  6: 'the same principal gets the same decision for an object on every path to it',
  7: 'a node serves nothing private to someone whose right was revoked longer ago than the staleness bound',
  8: 'no signed message is applied twice or out of order',
  9: 'nothing that a node signs changes metadata, policy or identity',
  10: 'a hosted or reserved name is never resolved from an upstream',
  11: 'after faults stop, all nodes reach the checkpoint of the primary without a restart',
  12: 'a blob is deleted only when it is unreferenced, in no running transfer, and past its restore window',
  13: 'memory, descriptors, connections, queues and temporary bytes stay under their limits for any input',
  14: 'no credential appears in a log, a metric, an error, a message to nodes or the database',
  15: 'no socket is opened to an address that policy does not allow, whatever an upstream answers',
} as const

export type Promised = keyof typeof PROMISES

export class Broken extends Error {
  readonly promise: Promised

  constructor(promise: Promised, what: string) {
    super(`Promise ${promise} was broken: ${PROMISES[promise]}\n  ${what}`)
    this.promise = promise
  }
}

export function keep(promise: Promised, isKept: boolean, what: () => string): void {
  if (!isKept) throw new Broken(promise, what())
}
