/**
 * Listens on a simulated host from this process. A socket stays in the namespace in which it was made, so the replay can answer there and
 * still reach the real registries.
 */
import { spawn } from 'node:child_process'
import type { Server } from 'node:net'
import type { NetworkHost } from '../../rig/network.js'

const HAND_OVER = `const server = require('node:net').createServer()
server.listen({ host: process.argv[1], port: Number(process.argv[2]) }, () => process.send('listening', server, () => process.exit()))`

export function listenerOn(host: NetworkHost, port: number): Promise<Server> {
  const [command = '', ...args] = [...host.prefix, process.execPath, '-e', HAND_OVER, host.address, String(port)]
  const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
  return new Promise((resolve, reject) => {
    let listener: Server | undefined
    child.once('message', (_, server: Server) => {
      listener = server
    })
    child.once('error', reject)
    child.once('close', () => (listener ? resolve(listener) : reject(new Error(`nothing can listen on port ${port}`))))
  })
}
