import assert from 'node:assert/strict'
import { Socket } from 'node:net'
import { describe, it } from 'node:test'
import { type buildConnector, errors } from 'undici'
import { pacedConnector } from '../../../node/link/paced-connector.js'

/** Asks for twenty connections. The test ends their handshakes. */
function burst() {
  const handshakes: buildConnector.Callback[] = []
  const results: string[] = []
  const server = { answers: 0 }
  const connect = pacedConnector(
    (_, callback) => void handshakes.push(callback),
    () => server.answers,
  )
  for (let i = 0; i < 20; i++)
    connect(
      { hostname: '127.0.0.1', protocol: 'https:', port: '1' },
      (...[error]) => void results.push(error ? 'failed' : 'open'),
    )
  return { handshakes, results, server }
}

describe('connections to the primary', () => {
  it('a burst of connections is opened eight at a time, and a timeout is repeated while the primary answers others', () => {
    const { handshakes, results, server } = burst()
    assert.equal(handshakes.length, 8)
    server.answers++
    handshakes.shift()?.(new errors.ConnectTimeoutError(), null)
    while (handshakes.length > 0) handshakes.shift()?.(null, new Socket())
    assert.deepEqual(results, Array(20).fill('open'))
  })

  it('all waiting connections fail with the first timeout of a silent primary', () => {
    const { handshakes, results } = burst()
    for (const end of handshakes.splice(0)) end(new errors.ConnectTimeoutError(), null)
    assert.deepEqual(results, Array(20).fill('failed'))
    assert.equal(handshakes.length, 0)
  })
})
