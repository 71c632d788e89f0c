import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { describe, it } from 'node:test'
import { Syslog } from '../../primary/people/accounts/syslog.js'
import { until } from '../support/fleet.js'
import { freePort } from '../support/ports.js'

const row = (id: number, outcome = 'ok') => ({
  id,
  at: '2026-01-01T00:00:00.000Z',
  who: 'ann',
  action: 'users.create',
  subject: '/ü',
  outcome,
  requestId: 'r',
  remote: '192.0.2.1',
  detail: { n: 1 },
  hash: 'ab',
})
const HEAD = /^<(\d+)>1 2026-01-01T00:00:00\.000Z \S+ cairn \d+ users\.create - (\{.*\})$/

describe('sending the audit trail to a syslog server', () => {
  it('sends RFC 5424 messages over UDP', async () => {
    const server = createSocket('udp4').bind(0, '127.0.0.1')
    await once(server, 'listening')
    const url = new URL(`udp://127.0.0.1:${server.address().port}`)
    const syslog = new Syslog({ url, onOutage: assert.fail, onRecovery: () => assert.fail() })
    const heard = once(server, 'message')
    syslog.send(row(1, 'login_failed'))
    const [message] = (await heard) as [Buffer]
    const [, priority, document = ''] = HEAD.exec(message.toString()) ?? []
    assert.equal(priority, '108')
    assert.deepEqual((JSON.parse(document) as { id: number; subject: string }).subject, '/ü')
    await syslog.close()
    server.close()
  })

  it('sends messages over TCP with octet counting, keeps them while the server is unreachable, and drops the excess', async () => {
    const first = await receiver(await freePort())
    const outages: string[] = []
    const recoveries: number[] = []
    const syslog = new Syslog({
      url: new URL(`tcp://127.0.0.1:${first.port}`),
      onOutage: (sentence) => outages.push(sentence),
      onRecovery: ({ dropped }) => recoveries.push(dropped),
      limit: 3,
      retryMs: 20,
    })
    syslog.send(row(1))
    await until(async () => first.ids().length === 1)
    await first.close()
    await until(async () => {
      syslog.send(row(2))
      return syslog.dropped > 0
    })
    const { dropped } = syslog
    const second = await receiver(first.port)
    await until(async () => second.ids().length === 3)
    assert.deepEqual(second.ids(), [2, 2, 2])
    syslog.send(row(9))
    await until(async () => second.ids().includes(9))
    assert.deepEqual(outages, ['the syslog server cannot be reached'])
    assert.deepEqual(recoveries, [dropped])
    await syslog.close()
    await second.close()
  })

  it('reports an outage once, however many connections fail', async () => {
    let attempts = 0
    const server = createServer((socket) => {
      attempts++
      socket.on('error', () => undefined).destroy()
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const outages: string[] = []
    const syslog = new Syslog({
      url: new URL(`tls://127.0.0.1:${(server.address() as AddressInfo).port}`),
      onOutage: (sentence) => outages.push(sentence),
      onRecovery: () => assert.fail(),
      retryMs: 1,
    })
    syslog.send(row(1))
    await until(async () => attempts > 3)
    assert.deepEqual(outages, ['the syslog server cannot be reached'])
    await syslog.close()
    server.close()
  })
})

async function receiver(port: number): Promise<{ port: number; ids(): number[]; close(): Promise<void> }> {
  let bytes = Buffer.alloc(0)
  const sockets = new Set<Socket>()
  const server: Server = createServer((socket) => {
    sockets.add(socket)
    socket.on('data', (chunk) => {
      bytes = Buffer.concat([bytes, chunk])
    })
    socket.on('error', () => undefined)
  }).listen(port, '127.0.0.1')
  await once(server, 'listening')
  return {
    port,
    ids: () => {
      const ids: number[] = []
      for (let at = 0; at < bytes.length;) {
        const space = bytes.indexOf(' ', at)
        const end = space + 1 + Number(bytes.toString('utf8', at, space))
        const [, , document = '{}'] = HEAD.exec(bytes.toString('utf8', space + 1, end)) ?? []
        ids.push((JSON.parse(document) as { id: number }).id)
        at = end
      }
      return ids
    },
    close: async () => {
      for (const socket of sockets) socket.destroy()
      await new Promise((resolve) => server.close(resolve))
    },
  }
}
