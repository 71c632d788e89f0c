/** Archives of Terraform providers and modules, and a stand-in for a public registry whose files lie at a forge. */
import { posix } from 'node:path'
import { readTarFiles } from '../../formats/archive/tar-files.js'
import { readDirectory } from '../../formats/archive/zip.js'
import { readEntry } from '../../formats/archive/zip-content.js'
import { READ_TAR, READ_ZIP } from '../../formats/terraform/archive.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { inMemory } from './builds.js'
import { pax, tgz } from './tar-writer.js'
import { type Answer, bytes, type ScriptedUpstream, scriptedUpstream, status } from './upstream.js'
import { zip } from './zip-writer.js'

/** The platform of this machine, as the clients call it. */
export const PLATFORM = `${process.platform}_${process.arch === 'x64' ? 'amd64' : process.arch}`

export function providerPath(name: string, version = '1.0.0', platform = PLATFORM): string {
  return `/${name}/${version}/terraform-provider-${name.split('/')[1]}_${version}_${platform}.zip`
}

/** `init` never runs the program, so any content will do. */
export function providerZip(name: string, content = PLATFORM): Buffer {
  return zip([{ name: `terraform-provider-${name.split('/')[1]}`, content, mode: 0o100755 }])
}

export function moduleTgz(main = 'output "name" { value = "root" }\n', folder = '.'): Buffer {
  return tgz([
    { name: 'pax_global_header', type: 'g', content: pax('comment', 'ab'.repeat(20)) },
    { name: `${folder}/`, type: '5' },
    { name: `${folder}/main.tf`, content: main },
    { name: `${folder}/modules/part/main.tf`, content: 'output "name" { value = "part" }\n' },
  ])
}

/** The files that clients get from an archive: a link is an empty file. A star marks an executable file, and a slash an empty folder. */
export async function unpacked(archive: Buffer): Promise<Record<string, string>> {
  const [bytes, files] = [inMemory(archive), new Map<string, string>()]
  const add = (path: string, text = '', isExecutable = false) =>
    files.set(posix.normalize(path) + (isExecutable ? '*' : ''), text)
  if (archive[0] === 0x1f)
    for await (const file of readTarFiles(bytes, READ_TAR, undefined, (link) => add(link), add))
      add(file.path, String(await collect(file.content)), file.isExecutable)
  else
    for (const entry of await readDirectory(bytes, READ_ZIP))
      add(entry.name, String(await readEntry(bytes, entry, entry.size)), entry.isExecutable)
  const isParent = (path: string) =>
    path.endsWith('/') && [...files.keys()].some((one) => one !== path && one.startsWith(path))
  return Object.fromEntries([...files].filter(([path]) => path !== './' && !isParent(path)))
}

export function jsonAnswer(value: unknown): Answer {
  return bytes(Buffer.from(JSON.stringify(value)))
}

export class TerraformUpstream {
  readonly registry: ScriptedUpstream
  readonly forge: ScriptedUpstream

  private constructor(registry: ScriptedUpstream, forge: ScriptedUpstream) {
    this.registry = registry
    this.forge = forge
    registry.answer('/.well-known/terraform.json', jsonAnswer({ 'providers.v1': '/p/', 'modules.v1': '/m' }))
  }

  static async open(): Promise<TerraformUpstream> {
    return new TerraformUpstream(await scriptedUpstream(), await scriptedUpstream())
  }

  /** `dates`: Last-Modified by version. `build` distinguishes the bytes. The signature is a placeholder. */
  provider(name: string, dates: Record<string, string> = { '1.0.0': '2020-01-01' }, build = ''): void {
    const platforms = [...new Set(['linux_amd64', PLATFORM, 'plan9_arm'])]
    const listed = platforms.map((one) => ({ os: one.split('_')[0], arch: one.split('_')[1] }))
    const versions = Object.keys(dates).map((version) => ({ version, protocols: ['5.0'], platforms: listed }))
    this.registry.answer(`/p/${name}/versions`, jsonAnswer({ versions }))
    for (const [version, date] of Object.entries(dates)) {
      const folder = `${name}/${version}/`
      let sums = ''
      for (const platform of platforms) {
        const [archive, filename] = [providerZip(name, platform + build), `Release_v${version}_${platform}.zip`]
        sums += `${sha256(archive)}  ${filename}\n`
        this.forge.answer(
          `/${folder}${filename}?ticket=hush`,
          bytes(archive, { 'last-modified': new Date(date).toUTCString() }),
        )
        const document = {
          filename,
          shasum: sha256(archive),
          download_url: `${this.forge.url}${folder}${filename}?ticket=hush`,
          shasums_url: `${this.forge.url}${folder}SUMS`,
          shasums_signature_url: `${this.forge.url}${folder}SUMS.sig`,
          signing_keys: { gpg_public_keys: [{ key_id: 'AB', ascii_armor: 'key' }] },
        }
        this.registry.answer(`/p/${folder}download/${platform.replace('_', '/')}`, jsonAnswer(document))
      }
      this.forge.answer(`/${folder}SUMS`, bytes(Buffer.from(sums)))
      this.forge.answer(`/${folder}SUMS.sig`, bytes(Buffer.from([0x89, 0xff])))
    }
  }

  module(name: string, version = '1.0.0', source = `git::${this.forge.url}team/code.git?ref=v1`): void {
    this.registry.answer(`/m/${name}/versions`, jsonAnswer({ modules: [{ versions: [{ version }] }] }))
    this.registry.answer(`/m/${name}/${version}/download`, status(204, { 'x-terraform-get': source }))
    this.forge.answer('/team/code/archive/v1.tar.gz', bytes(moduleTgz(undefined, 'code-1')))
  }

  async close(): Promise<void> {
    await Promise.all([this.registry.close(), this.forge.close()])
  }
}
