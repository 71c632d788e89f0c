/** `cairn sbom …`: downloads SBOMs, and keeps those of other tools with versions. */
import { createReadStream, createWriteStream } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { type Command, Option } from 'commander'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bodyBytes, type Client } from '../client.js'
import { usageError } from '../exit-code.js'
import { type ClientFlags, connect, print, size, type Terminal, tableOf } from '../terminal.js'
import { clientCommand } from './options.js'
import { commandGroup } from './rest.js'

interface VersionFlags extends ClientFlags {
  platform?: string
}

interface GetFlags extends VersionFlags {
  format: string
  contents?: boolean
  id?: string
  output?: string
}

/** The arguments that name a version: repository, package, and version or tag. */
type VersionWords = [string, string | undefined, string | undefined]

type SbomRequest = (client: Client) => Promise<Response>

const MOST_BYTES = 32 * 1024 * 1024

export function sbomCommand(terminal: Terminal): Command {
  const get = downloading('get', 'print the SBOM of a version, an image or a repository')
  const release = downloading('release', 'print the SBOM of a release').argument('<name>')
  const listing = clientCommand('list', 'list the SBOMs of a version: those of Cairn, and uploaded ones')
  const attaching = clientCommand('attach', 'keep an SBOM with a version; an image gets a referrer')
  const detaching = clientCommand('detach', 'remove an attached SBOM from a version that is no image')
  return commandGroup('sbom', 'get and attach software bills of materials (CycloneDX, SPDX)', terminal, [
    aboutVersion(get, '[package]')
      .addOption(new Option('--id <id>', 'an uploaded SBOM from `cairn sbom list`').conflicts('format'))
      .option('--contents', 'in the SBOM of a repository, list the packages inside each version, too')
      .action((key, name, version, flags: GetFlags) =>
        download(sbomRequest([key, name, version], flags), flags, terminal),
      ),
    release.action((name: string, flags: GetFlags) =>
      download(
        (client) => client.open('GET /releases/{name}/sbom', { name, query: { format: flags.format } }),
        flags,
        terminal,
      ),
    ),
    aboutVersion(listing).action((key, name, version, flags) => list([key, name, version], flags, terminal)),
    aboutVersion(attaching.argument('<file>', 'CycloneDX or SPDX in JSON, at most 32 MiB')).action(
      (file, key, name, version, flags) => attach(file, [key, name, version], flags, terminal),
    ),
    aboutVersion(detaching.argument('<id>')).action((id, key, name, version, flags) =>
      detach(id, [key, name, version], flags, terminal),
    ),
  ])
}

function downloading(name: string, summary: string): Command {
  const format = new Option('--format <format>', 'CycloneDX 1.6 or SPDX 2.3, as JSON')
  return clientCommand(name, summary)
    .addOption(format.choices(['cyclonedx', 'spdx']).default('cyclonedx'))
    .option('-o, --output <file>', 'write to this file')
    .addHelpText(
      'after',
      '\nA SBOM names what could not be read. That of a version or a release then ends the command with 1.',
    )
}

function aboutVersion(command: Command, packageWord = '<package>'): Command {
  return command
    .argument('<repository>')
    .argument(packageWord, 'the name of a package or an image, or the path of a plain file')
    .argument('[version]', 'or a tag or digest; default: the newest')
    .option('--platform <platform>', 'one image of an index, such as linux/arm64')
}

function versionRequest([key, name = '', version]: VersionWords, { platform }: VersionFlags) {
  return { key, query: { package: name, version: version || undefined, platform: platform || undefined } }
}

function sbomRequest(words: VersionWords, flags: GetFlags): SbomRequest {
  const [key, name] = words
  const { id, format, platform, contents = false } = flags
  if (name === undefined) {
    if (id ?? platform) throw usageError('--id and --platform need a package')
    return (client) => client.open('GET /repositories/{key}/sbom', { key, query: { format, contents } })
  }
  const { query } = versionRequest(words, flags)
  return id === undefined
    ? (client) => client.open('GET /repositories/{key}/version/sbom', { key, query: { ...query, format } })
    : (client) => client.open('GET /repositories/{key}/version/sboms/{id}', { key, id, query })
}

async function download(request: SbomRequest, flags: GetFlags, terminal: Terminal): Promise<void> {
  const reply = await request(await connect(flags, terminal))
  const { output } = flags
  if (output === undefined) await pipeline(bodyBytes(reply), terminal.out, { end: false })
  else {
    await save(bodyBytes(reply), resolve(terminal.folder, output))
    print(terminal, flags, { file: output }, () => `Wrote ${output}`)
  }
  if (reply.headers.get('x-cairn-complete') === 'false')
    throw new RegistryError('unsupported', 'The SBOM is incomplete; its end says what could not be read')
}

/** A broken connection leaves no half of a document. */
async function save(bytes: AsyncIterable<Uint8Array>, path: string): Promise<void> {
  const partial = `${path}.part`
  try {
    await pipeline(bytes, createWriteStream(partial))
    await rename(partial, path)
  } finally {
    await rm(partial, { force: true })
  }
}

async function list(words: VersionWords, flags: VersionFlags, terminal: Terminal): Promise<void> {
  const items = await (await connect(flags, terminal)).all(
    'GET /repositories/{key}/version/sboms',
    versionRequest(words, flags),
  )
  print(terminal, flags, items, () =>
    tableOf(
      { ID: 'id', ORIGIN: 'origin', FORMAT: 'format', SIZE: ({ bytes }) => size(bytes), ABOUT: 'subject' },
      items,
    ),
  )
}

async function attach(file: string, words: VersionWords, flags: VersionFlags, terminal: Terminal): Promise<void> {
  const tooLong = () => new RegistryError('too_large', `${file} is larger than ${size(MOST_BYTES)}`)
  const content = await collect(createReadStream(resolve(terminal.folder, file)), MOST_BYTES, tooLong).catch(
    (cause: unknown) => {
      throw cause instanceof RegistryError ? cause : usageError(`${file} cannot be read`, cause)
    },
  )
  const client = await connect(flags, terminal)
  const request = { ...versionRequest(words, flags), content, deadlineMs: null }
  const sbom = await client.call('POST /repositories/{key}/version/sboms', request)
  print(terminal, flags, sbom, () => `Attached ${sbom.id} to ${`${sbom.package} ${sbom.version}`.trim()}`)
}

async function detach(id: string, words: VersionWords, flags: VersionFlags, terminal: Terminal): Promise<void> {
  const client = await connect(flags, terminal)
  await client.call('DELETE /repositories/{key}/version/sboms/{id}', { ...versionRequest(words, flags), id })
  print(terminal, flags, { id, removed: true }, () => `Removed ${id}`)
}
