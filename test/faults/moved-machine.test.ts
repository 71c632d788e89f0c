/** The primary's machine gets another IP address, so the old one swallows all packets. One node reaches it only in a tunnel. */
import assert from 'node:assert/strict'
import { after, it } from 'node:test'
import { machinesMissing } from '../clients/machine.js'
import { Lan, on, SECRET } from './lan.js'

const TRUST = 'cat ../certificate.pem >>/etc/ssl/certs/ca-certificates.crt'
const CERTIFY = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=primary -days 2 \
  -addext subjectAltName=IP:127.0.0.1,IP:10.0.0.1,IP:10.0.0.2 -keyout key.pem -out ../certificate.pem`
const primaryAt = (host: string) =>
  `--host :: --port 443 --tls-cert ../certificate.pem --tls-key key.pem --fleet-url ${host} --public-urls https://${host}`
const URLS = ['http://10.0.0.10:8081', 'http://10.0.0.11:8081']
const lan = new Lan()
after(() => lan.dir && lan.close())

it('nodes follow the primary to a new IP address, one by its own heartbeat and one through its neighbour', {
  skip: machinesMissing(),
}, async () => {
  await lan.start(
    `ip address add 10.0.0.1/24 dev eth0; ${CERTIFY}; ${TRUST}`,
    primaryAt('10.0.0.1'),
    'https://127.0.0.1',
  )
  const direct = await lan.plugIn('ip address add 10.0.0.10/24 dev eth0')
  const tunnelled = await lan.plugIn(`ip address add 10.0.0.11/24 dev eth0; ${TRUST}`)
  const token = /cairn_join_\S+/.exec(await lan.administer('cairn node create tunnelled'))?.[0]
  const startTunnelled = `start node --join ${token} --connection tunnel --host :: --site lisbon`
  await on(direct, `${SECRET} start node --name direct --fleet-url 10.0.0.1:1443 --host :: --site lisbon`)
  await on(tunnelled, startTunnelled)
  await lan.untilMet(direct, URLS)
  await on(tunnelled, 'stop')

  await on(lan.primary, `stop; ${SECRET} start primary ${primaryAt('10.0.0.2')}`)
  await lan.until(direct, `curl ${URLS[0]}/health`, '"address_problem":"former"')
  await on(lan.primary, 'ip address del 10.0.0.1/24 dev eth0; ip address add 10.0.0.2/24 dev eth0')
  await on(tunnelled, startTunnelled)

  await lan.until(direct, 'cat /var/cairn/way.json', '"port":"https://10.0.0.2:1443"')
  await lan.until(tunnelled, 'cat /var/cairn/way.json', '"tunnel":"https://10.0.0.2"')
  await lan.untilMet(direct, URLS)
  assert.equal(await lan.crossings(direct, URLS), 1)
})
