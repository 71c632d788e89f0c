/** Publishes a tarball made by `npm pack` with the document that `npm publish` would send around it. */
import semver from 'semver'
import type { BareFile, BareFileSupport, ClientRequest } from '../../protocol/format/bare-file.js'
import { encodeBase64 } from '../text/base64-stream.js'
import type { JsonObject } from '../text/json.js'
import { checkName, checkVersion, unscoped } from './name.js'
import { commandsOf } from './published-entry.js'
import { Inspection } from './tarball.js'

export const bareFiles: BareFileSupport = {
  endings: ['.tgz'],
  isWrapped: true,
  fields: [{ name: 'tag', label: 'Tag', hint: 'Default: latest, and next for a prerelease' }],
  async *requests(file) {
    const { manifest } = await inspect(file)
    const tag = file.field('tag') ?? (semver.prerelease(identify(manifest).version) ? 'next' : 'latest')
    yield publishTarball(file, manifest, [tag])
  },
}

/** Throws `invalid`. */
export function identify(manifest: JsonObject): { name: string; version: string } {
  const name = String(manifest.name ?? '').trim()
  const version = semver.clean(String(manifest.version), true)
  checkName(name)
  checkVersion(version)
  return { name, version }
}

/** `bundle`: the text of a Sigstore bundle. */
export function publishTarball(
  file: BareFile,
  manifest: JsonObject,
  tags: readonly string[],
  bundle?: string,
): ClientRequest {
  const { name, version } = identify(manifest)
  const stem = `${unscoped(name)}-${version}`
  const document = JSON.stringify({
    _id: name,
    name,
    'dist-tags': Object.fromEntries(tags.map((tag) => [tag, version])),
    versions: { [version]: { ...manifest, ...withCommands(manifest), name, version, _id: `${name}@${version}` } },
    _attachments: {
      ...(bundle === undefined ? {} : { [`${stem}.sigstore`]: { data: bundle } }),
      [`${stem}.tgz`]: { content_type: 'application/octet-stream', length: file.bytes.size, data: '' },
    },
  })
  return {
    method: 'PUT',
    path: `/${encodeURIComponent(name)}`,
    headers: { 'content-type': 'application/json' },
    body: documentAround(document, file),
    publishes: { package: name, version },
  }
}

/** `bin` as an object, because some clients do not accept a single path. */
function withCommands(manifest: JsonObject): JsonObject {
  return manifest.bin === undefined ? {} : { bin: Object.fromEntries(commandsOf(manifest)) }
}

export async function inspect(
  { bytes, signal }: BareFile,
  waive?: (reason: string) => void,
): Promise<Inspection['result']> {
  const inspection = new Inspection(waive)
  for await (const _ of inspection.watch(bytes.read(undefined, signal), { client: 'uploaded files', signal }));
  return inspection.result
}

const END = '"}}}'

/** The empty string at the end of the document is the place for the tarball. */
async function* documentAround(
  document: string,
  { bytes, signal }: BareFile,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield Buffer.from(document.slice(0, -END.length))
  yield* encodeBase64(bytes.read(undefined, signal))
  yield Buffer.from(END)
}
