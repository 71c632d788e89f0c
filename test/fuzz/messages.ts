/** Headers of requests, signatures, what identity providers send, and what the machines of a fleet send each other. */
import { preferred } from '../../formats/text/accept.js'
import { parseKeys } from '../../primary/packages/openpgp/public-keys.js'
import { whyUnsigned } from '../../primary/packages/openpgp/verify.js'
import { checkMessage, messageEnd } from '../../primary/people/identity/ldap/messages.js'
import { normalDn } from '../../primary/people/identity/ldap/names.js'
import { parseFilter, parseTarget } from '../../primary/people/scim/filter.js'
import { user } from '../../primary/people/scim/schema.js'
import { revokedIn } from '../../primary/protection/signatures/revoked-certificates.js'
import { parseNote } from '../../protocol/contract/log/checkpoint.js'
import { decodeChange } from '../../protocol/contract/log/entry.js'
import { decodeFrames, encodeFrame } from '../../protocol/contract/wire/feed.js'
import { decodeHoldings } from '../../protocol/contract/wire/holdings.js'
import { decodeAnswer } from '../../protocol/contract/wire/passing.js'
import { decodeRange, decodeRangeAsk, encodeRange } from '../../protocol/contract/wire/range.js'
import {
  decodeBundle,
  decodePieceAnswer,
  decodePieceAsk,
  decodeSwarmNews,
  encodeBundled,
  encodePieceAnswer,
  encodeSwarmNews,
} from '../../protocol/contract/wire/swarm.js'
import { addressList } from '../../protocol/http/address.js'
import { cookieOf } from '../../protocol/http/cookie.js'
import { parseDisposition } from '../../protocol/http/disposition.js'
import { acceptsEncoding } from '../../protocol/http/encoding.js'
import { forwarded, forwardedClient } from '../../protocol/http/forwarded.js'
import { parsePath } from '../../protocol/http/path.js'
import { parseRangeHeader } from '../../protocol/http/range.js'
import { parseCredentials } from '../../protocol/registry/access/credentials.js'
import { readMoment } from '../../protocol/runtime/moment.js'
import { armour } from '../../protocol/runtime/openpgp/packets.js'
import { SigningKey } from '../../protocol/runtime/openpgp/signing-key.js'
import { publish } from '../contracts/metadata.js'
import { type FuzzTarget, ofBytes, ofText, streamOf } from './target.js'

const AT = '2026-01-01T00:00:00.000Z'
/** An Ed25519 key in PKCS #8 whose bytes are all 1, so that every run damages the same signature. */
const PRIVATE_KEY = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), Buffer.alloc(32, 1)])
const KEY = new SigningKey({ privateKey: PRIVATE_KEY.toString('base64'), createdAt: AT, userId: 'Test' })
const readKeys = (input: Uint8Array) => parseKeys(armour('PUBLIC KEY BLOCK', input))
const TRUSTED = readKeys(KEY.publicKeyBytes)
const PROXIES = addressList(['127.0.0.0/8'])
const NOTE = `cairn/fleet\n2\n${'A'.repeat(43)}=\nepoch 1\ntime ${AT}\n\n`
const CHANGE = JSON.stringify({ ...publish('leaf', '1', ['leaf/file']), scope: 'scope', number: 1, at: AT, by: 'test' })
const ITEMS = [
  { number: 1, salt: Buffer.alloc(16, 1), body: Buffer.from(CHANGE) },
  { number: 2, leaf: Buffer.alloc(32, 2) },
]
const FRAMES = Buffer.concat([
  ...ITEMS.map((item) => encodeFrame({ type: 'item', item })),
  encodeFrame({ type: 'notice', notice: { heartbeat: true } }),
  encodeFrame({ type: 'checkpoint', note: NOTE }),
])
const BYTES = Buffer.alloc(32, 3)

export const MESSAGES: FuzzTarget[] = [
  ofText('paths', parsePath, '/repository/a/%40b%2fc/%C3%A9;d=e'),
  ofText(
    'Accept and Accept-Encoding',
    (input) => [preferred(input, ['text/html']), acceptsEncoding(input, 'gzip')],
    'text/*;q=0.5, gzip, */*;q=0',
  ),
  ofText('Authorization', parseCredentials, 'Basic YTpi', 'Bearer abc'),
  ofText(
    'Content-Disposition',
    parseDisposition,
    `Content-Disposition: form-data; name="a\\"b"; filename=c; filename*=utf-8''%C3%A9`,
  ),
  ofText('cookies', (input) => cookieOf(input, 'b'), 'a=1; b="%20"'),
  ofText('Range', (input) => parseRangeHeader(input, 100), 'bytes=1-20', 'bytes=-5'),
  ofText(
    'the headers of proxies',
    (input) =>
      [{ forwarded: input }, { 'x-forwarded-for': input, 'x-forwarded-host': input, 'x-forwarded-prefix': input }].map(
        (headers) =>
          [forwarded, forwardedClient].map((read) => read('127.0.0.1', new Map(Object.entries(headers)), PROXIES)),
      ),
    'for="[::ffff:127.0.0.2]:80";host=a.test;proto=https, for=127.0.0.3',
    'fe80::1%a, 127.0.0.2:80',
    '/a/',
  ),
  ofText('times', (input) => readMoment(input, 'at'), '2026-01-01T12:00:00+01:00'),
  ofBytes('OpenPGP keys', readKeys, KEY.publicKeyBytes),
  ofBytes(
    'lists of revoked certificates',
    (input) => revokedIn(`-----BEGIN X509 CRL-----\n${Buffer.from(input).toString('base64')}\n-----END X509 CRL-----`),
    Buffer.from(
      'MIGVMEkwBQYDK2VwMAwxCjAIBgNVBAMMAUEXDTI2MTIyOTAzMTA1NVoXDTI2MTIzMDAzMTA1NVowFDASAgEBFw0yNjAxMDEwMDAwMDBaMAUGAytlcANBALLoDMG751QgUpGe+ovPMfXqucEIQFvqMIDyQhzr/e5MHyCOotqObygw8vgycZ9tSAmsBDDDTSl1oXwGD9CoqAY=',
      'base64',
    ),
  ),
  ofText('OpenPGP armour', parseKeys, armour('PUBLIC KEY BLOCK', KEY.publicKeyBytes)),
  ofBytes(
    'OpenPGP signatures',
    (input) => whyUnsigned(TRUSTED, Buffer.from('text'), armour('SIGNATURE', input), 'binary', Date.parse(AT)),
    KEY.sign('text', AT),
  ),
  ofText(
    'SCIM filters',
    (input) => parseFilter(input, user),
    'not (userName eq "a\\"b") and (emails[type eq "work" or value pr] or active eq true)',
  ),
  ofText('SCIM paths', (input) => parseTarget(input, user), 'emails[type eq "work"].value'),
  ofText('distinguished names', normalDn, 'CN=a\\,b\\c3\\a9+uid=c, dc=example'),
  {
    ...ofBytes(
      'LDAP messages',
      (input) => messageEnd(input) && checkMessage(input),
      Buffer.from('300c02010161070a010004000400', 'hex'),
    ),
    throwsAnything: true,
  },
  ofBytes('frames of the log', (input) => decodeFrames(streamOf(input)), FRAMES),
  ofBytes('changes', decodeChange, CHANGE),
  ofText('checkpoints', parseNote, NOTE),
  ofBytes('requests for ranges of the log', decodeRangeAsk, '{"length":2,"start":0,"count":2,"wanted":[[0,1]]}'),
  ofBytes('ranges of the log', decodeRange, await encodeRange({ count: 2, proof: BYTES, items: ITEMS, note: NOTE })),
  ofBytes(
    'requests for pieces',
    decodePieceAsk,
    JSON.stringify({ digest: BYTES.toString('hex'), scope: 'a', first: 0, count: 1 }),
  ),
  ofBytes(
    'pieces',
    (input) => decodePieceAnswer([input.subarray(0, 3), input.subarray(3)]),
    Buffer.concat(encodePieceAnswer({ first: 1, proof: BYTES, bytes: BYTES })),
  ),
  ofBytes(
    'bundles of blobs',
    (input) => decodeBundle(streamOf(input)),
    encodeBundled([0, 1].map((place) => ({ place, bytes: BYTES }))),
  ),
  ofBytes(
    'news of a swarm',
    decodeSwarmNews,
    encodeSwarmNews({ have: { pieceLeaves: 4, bitmap: BYTES }, add: [1], peers: ['a'] }),
  ),
  ofBytes('holdings', decodeHoldings, BYTES),
  ofBytes('answers passed between nodes', decodeAnswer, '\n{"status":200,"headers":{"a":"b"},"length":4}\nbody'),
]
