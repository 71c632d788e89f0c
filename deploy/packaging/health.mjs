// The health check of the image: ends with 0 if the part in this container is ready. It reads the same variables as the part.
import { networkInterfaces } from 'node:os'

const { CAIRN_HOST: host = '', CAIRN_PORT: port, CAIRN_TLS_CERT: certificate } = process.env
const { get } = await import(certificate ? 'node:https' : 'node:http')
const loopback = networkInterfaces().lo?.[0]?.address ?? '127.0.0.1'
const own = ['', '0.0.0.0', '::', '[::]'].includes(host) ? loopback : host.replace(/^\[|\]$/g, '')
// The certificate is made out to the public name, and the request does not leave the container.
const options = { host: own, port, rejectUnauthorized: false }
get({ ...options, path: '/ready' }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1)).on(
  'error',
  (error) => {
    process.stderr.write(`${error.message}\n`)
    process.exit(1)
  },
)
