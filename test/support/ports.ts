/**
 * Free TCP ports on the loopback, for servers that have to know theirs before they start. They lie below the range from which the kernel
 * takes ports for connections, and each process takes them from a part of it that no other one has.
 */
import { randomInt } from 'node:crypto'
import { createServer, type Server } from 'node:net'
import { requireFreePorts } from '../../deploy/ports.js'

const FIRST = 10_240
const PARTS = 87
const PART = 256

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
  for (;;) {
    const base = 20_000 + Math.floor(Math.random() * 10_000)
    const wanted = [0, 1, 2, 1000, 2001, 2002].map((offset) => base + offset)
    const free = requireFreePorts(wanted.map((port) => ({ host: '127.0.0.1', port, setting: 'port' }))).then(
      () => true,
      () => false,
    )
    if (await free) return base
  }
}
