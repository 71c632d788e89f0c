/**
 * Updates the small client from the primary or from any node. The machine that is asked is not trusted: the offer must be signed with the
 * key in the installed package or with a successor of it, and an older version is never installed.
 */
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { LogKeys } from '../../protocol/contract/log/keys.js'
import { isSigned } from '../../protocol/contract/trust/signed.js'
import {
  type ClientPin,
  type ClientRelease,
  clientOfferSchema,
  clientReleaseSchema,
  OFFER_CONTEXT,
} from '../../protocol/contract/wire/client-offer.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { bodyBytes, Client } from '../client.js'
import { usageError } from '../exit-code.js'
import { startProgram } from '../platform/programs.js'
import { packageRoot } from '../root.js'
import { type ClientFlags, print, registryUrl, type Terminal } from '../terminal.js'
import { compareVersions, programVersion } from '../version.js'
import { ownPin } from './pin.js'

const UPDATE_MS = 15 * 60_000
const BY_LINE = "Use the install line in the primary's console"

export async function update(flags: ClientFlags, terminal: Terminal): Promise<void> {
  const [pin, own] = [ownPin(), programVersion()]
  if (!pin)
    throw usageError(`This client has not come from a primary, so it knows no key to check an update with. ${BY_LINE}`)
  const url = await registryUrl(flags, terminal)
  // A login that has ended must not prevent an update.
  const client = new Client({ url, token: undefined, signal: deadline(UPDATE_MS) })
  const release = verified(await client.call('GET /client'), pin, url)
  const isAhead = compareVersions(own, release.version) > 0
  const isUpdated = !isAhead && (release.build !== pin.build || release.key !== pin.key)
  if (isUpdated) await install(await download(client, release), terminal)
  print(
    terminal,
    flags,
    { version: isUpdated ? release.version : own, offered: release.version, updated: isUpdated },
    () => {
      if (isUpdated) return `Updated from ${own} to ${release.version}, build ${release.build}`
      return isAhead
        ? `Nothing was changed: this is ${own}, and ${url} has only ${release.version}`
        : `This client is up to date: ${url} has ${own}, too`
    },
  )
}

function verified(reply: unknown, { fleet, key }: ClientPin, url: string): ClientRelease {
  const offer = clientOfferSchema.safeParse(reply).data
  if (offer && offer.fleet !== fleet)
    throw new RegistryError('corrupt', `${url} belongs to another registry than this client has come from. ${BY_LINE}`)
  const keys = new LogKeys(fleet, Buffer.from(key, 'base64url'), offer?.successions)
  if (offer && isSigned(OFFER_CONTEXT, offer.signed, keys.newest))
    return clientReleaseSchema.parse(JSON.parse(offer.signed.text))
  throw new RegistryError(
    'corrupt',
    `The client at ${url} is not signed with the primary's current key, so nothing was installed. ${BY_LINE}`,
  )
}

async function download(client: Client, release: ClientRelease): Promise<Uint8Array> {
  const reply = await client.open('GET /client/{digest}/cairn-client.tgz', { digest: release.sha256 })
  const altered = () =>
    new RegistryError(
      'corrupt',
      `The package from ${client.url} is not the one that the primary has signed, so nothing was installed`,
    )
  const bytes = await collect(bodyBytes(reply), release.size, altered)
  if (sha256(bytes) !== release.sha256) throw altered()
  return bytes
}

/** npm replaces the files of this process, so nothing may be imported afterwards. */
async function install(bytes: Uint8Array, terminal: Terminal): Promise<void> {
  const prefix = ownPrefix(terminal)
  const folder = await mkdtemp(join(tmpdir(), 'cairn-update-'))
  try {
    await writeFile(join(folder, 'cairn.tgz'), bytes)
    const line = ['npm', 'install', './cairn.tgz', '--global', '--prefix', prefix, '--offline', '--ignore-scripts']
    const quietly = ['--no-audit', '--no-update-notifier', '--loglevel=error']
    const npm = startProgram([...line, ...quietly], terminal, { cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] })
    const [[code], said] = await Promise.all([once(npm, 'close'), npm.stderr && text(npm.stderr)]).catch((cause) => {
      throw new RegistryError('unsupported', 'The update needs npm, which cannot be started', { cause })
    })
    if (code !== 0)
      throw new RegistryError('unsupported', `npm could not install the update in ${prefix}:\n${said?.trimEnd()}`)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** npm's present prefix may be another one than that of this client, as after `nvm use`. */
function ownPrefix({ platform }: Terminal): string {
  const modules = dirname(packageRoot())
  const above = dirname(modules)
  if (basename(modules) !== 'node_modules' || (platform !== 'win32' && basename(above) !== 'lib'))
    throw usageError(`This client was not installed by \`npm install --global\`. ${BY_LINE}`)
  return platform === 'win32' ? above : dirname(above)
}
