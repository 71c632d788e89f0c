/**
 * Listening sockets that systemd has opened for this process (sd_listen_fds). systemd keeps them open while the process restarts, so that
 * clients wait instead of being refused. Only Node's own engine can use them.
 */
import { Socket } from 'node:net'

export interface InheritedSocket {
  fd: number
  host: string
  port: number
}

const FIRST_FD = 3
let inherited: InheritedSocket[] | undefined

export function inheritedSockets(): readonly InheritedSocket[] {
  // Child processes see the variables too, but have another id.
  const count = process.env.LISTEN_PID === String(process.pid) ? Number(process.env.LISTEN_FDS) : 0
  inherited ??= Array.from({ length: count }, (_, index) => FIRST_FD + index).flatMap((fd) => {
    // This object only asks for the address. Destroying it would close the descriptor.
    const address = new Socket({ fd, readable: false, writable: false }).unref().address()
    return 'port' in address ? [{ fd, host: address.address, port: address.port }] : []
  })
  return inherited
}
