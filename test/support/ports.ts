/**
 * Free TCP ports on the loopback, for servers that have to know theirs before they start. They lie below the range from which the kernel
 * takes ports for connections, and each process takes them from a part of it that no other one has.
 */
import { randomInt } from 'node:crypto'
import { createServer, type Server } from 'node:net'

const FIRST = 10_240
const PARTS = 73
const PART = 256
/** `cairn up` derives ports up to 2,000 above its own, so it gets a range behind the parts. */
const UP = { first: 29_000, end: 30_000, step: 10 }

/** Its first port, on which this process listens as long as it lives, tells others that the part is taken. */
let part: Promise<number> | undefined
let next = randomInt(PART)

export async function freePort(): Promise<number> {
  part ??= claimPart()
  const first = await part
  for (let attempt = 0; attempt < 2 * PART; attempt++) {
    const port = first + 1 + (next++ % (PART - 1))
    const server = await listen(port)
    if (server === undefined) continue
    await new Promise((resolve) => server.close(resolve))
    return port
  }
  throw new Error(`No port from ${first} on is free`)
}

export async function isFree(port: number): Promise<boolean> {
  const server = await listen(port)
  if (server) await new Promise((resolve) => server.close(resolve))
  return server !== undefined
}

async function claimPart(): Promise<number> {
  for (let attempt = 0; attempt < PARTS; attempt++) {
    const first = FIRST + ((process.pid + attempt) % PARTS) * PART
    const server = await listen(first)
    if (server === undefined) continue
    server.unref()
    return first
  }
  throw new Error('Other processes have all ports of the tests')
}

function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(undefined))
    server.listen({ port, host: '127.0.0.1' }, () => resolve(server))
  })
}

/** A port for which all derived ports of `cairn up` with up to two nodes (HTTP, TLS, mesh) are free too. */
export async function freePortOfUp(): Promise<number> {
  for (let base = UP.first; base < UP.end; base += UP.step) {
    // A listener on the last port of the step keeps other tests away, also while `cairn up` is starting or stopped.
    const claim = await listen(base + UP.step - 1)
    if (claim === undefined) continue
    claim.unref()
    const free = await Promise.all([0, 1, 2, 1000, 2001, 2002].map((offset) => isFree(base + offset)))
    if (free.every(Boolean)) return base
  }
  throw new Error('Other processes have all ports for `cairn up`')
}
