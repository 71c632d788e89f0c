/** A script: `long-line.js PORT TARGET_PORT MILLISECONDS` relays connections to a port of its own machine, and delays each direction by that time. */
import { connect, createServer, type Socket } from 'node:net'

const [port = 0, target = 0, delayMs = 0] = process.argv.slice(2).map(Number)
const OPTIONS = { allowHalfOpen: true, noDelay: true }

/** Timers of one length fire in the order in which they were set, so the bytes keep theirs. */
function carry(from: Socket, to: Socket): void {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), delayMs))
  from.on('end', () => setTimeout(() => to.end(), delayMs))
  from.on('error', () => setTimeout(() => to.destroy(), delayMs))
}

createServer(OPTIONS, (near) => {
  const far = connect({ ...OPTIONS, port: target, host: '127.0.0.1' })
  carry(near, far)
  carry(far, near)
}).listen(port)
