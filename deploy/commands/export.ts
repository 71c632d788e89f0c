/** `cairn export`. */

import { createReadStream, createWriteStream, existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { Command } from 'commander'
import { LEAST_PATCHED_BYTES } from '../../protocol/contract/wire/patch.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { momentIn } from '../../protocol/runtime/moment.js'
import { crossedWith } from '../../protocol/stores/export/crossed-files.js'
import { MANIFEST_NAME } from '../../protocol/stores/export/manifest.js'
import {
  type ExportSummary,
  type ReadLine,
  readManifest,
  summarize,
} from '../../protocol/stores/export/read-manifest.js'
import { bodyBytes, printable } from '../client.js'
import { usageError } from '../exit-code.js'
import type { RequestBodyOf } from '../routes.js'
import { type ClientFlags, connect, print, size, type Terminal } from '../terminal.js'
import { ExportFolder, type ExportSavings } from '../transfer/export-folder.js'
import { progress } from '../transfer/progress.js'
import { clientCommand, repeatable } from './options.js'

interface ExportFlags extends ClientFlags {
  package?: string[]
  since?: string
  deltas?: boolean
  withoutImported?: boolean
}

const AT_ONCE = 8

const HELP = `
The folder gets one folder for each local repository: a Maven tree, an OCI layout for each image, or plain
package files. Remote and virtual repositories come as settings only. ${MANIFEST_NAME} has dates, tags,
deprecations, yanks, properties and all checksums, and is signed by the key of the log. A file whose name
the disk cannot hold lies in .cairn/sha256. Versions that are blocked or quarantined stay out.

An increment has the versions that were published or changed, and names those that were removed. After an
earlier export, it keeps that export's --package and --deltas.

With --deltas, a large file travels as a patch if a similar one has crossed before it. Only Cairn can read such
an export.

  cairn export all
  cairn export week-1 maven-local 'docker-*' --package 'com.example:*' --package 'shop/*'
  cairn export week-2 maven-local 'docker-*' --since week-1`

export function exportCommand(terminal: Terminal): Command {
  return clientCommand('export', 'write all that you may read into a folder; repeat the command to continue')
    .argument('<folder>', 'a new folder')
    .argument('[repositories...]', 'keys or globs; default: all')
    .option('--package <glob>', 'only packages with such a name; can be repeated', repeatable)
    .option('--since <when>', 'only changes after a moment (2026-01-31T18:00Z), or after the export in that folder')
    .option('--deltas', 'carry patches instead of large files, for a Cairn at the other side')
    .option('--no-deltas', 'carry whole files, although the earlier export had --deltas')
    .option('--without-imported', 'leave out the versions that imports have brought')
    .addHelpText('after', HELP)
    .action(async (name: string, repositories: string[], flags: ExportFlags) => {
      const body = {
        repositories,
        without_imported: flags.withoutImported,
        ...(await selectionOf(flags, terminal)),
      }
      const client = await connect(flags, terminal)
      const root = resolve(terminal.folder, name)
      const folder = await ExportFolder.open(root, client)
      const reply = await client.open('POST /export', { body })
      await pipeline(bodyBytes(reply), createWriteStream(folder.manifest, { flush: true }))
      const summary = await summarize(linesOf(folder.manifest))
      await downloadFiles(folder, summary, terminal)
      for await (const { line } of linesOf(folder.manifest))
        if (line.kind === 'document') await folder.addDocument(line.repository, line.place, line.text)
      await folder.finish()
      const { versions, files, bytes } = summary
      const { withheld, key } = summary.signature
      const saved = summary.head.deltas && folder.saved
      const aboutDeltas = saved ? [savingsLine(saved, bytes)] : await deltasHint(root, flags, terminal)
      print(terminal, flags, { folder: root, versions, files, bytes, saved, withheld, key }, () =>
        [
          `Exported to ${root}: versions ${versions}, files ${files}, ${size(bytes)}`,
          ...aboutDeltas,
          ...(withheld === 0 ? [] : [`Left out because they are blocked or quarantined: versions ${withheld}`]),
          `Signed by ${printable(key)}`,
        ].join('\n'),
      )
    })
}

function savingsLine({ patched, omitted, bytes }: ExportSavings, whole: number): string {
  return `Deltas saved ${size(bytes)} and leave ${size(whole - bytes)} to carry: patches ${patched}, files that cross only once ${omitted}`
}

/** Suggests --deltas if an increment has large files of packages that had large files before. Plain files have versions in their names. */
async function deltasHint(root: string, flags: ExportFlags, terminal: Terminal): Promise<string[]> {
  const earlier = earlierManifest(flags, terminal)
  if (earlier === undefined || flags.deltas === false || flags.withoutImported) return []
  const seen = new Set<string>()
  let bytes = 0
  for (const manifest of [earlier, join(root, MANIFEST_NAME)])
    for await (const { repository, name, file } of filesIn(manifest)) {
      if (file.size < LEAST_PATCHED_BYTES) continue
      const family = `${repository}/${name.replace(/\d/g, '')}`
      if (manifest !== earlier && seen.has(family)) bytes += file.size
      seen.add(family)
    }
  return bytes === 0 ? [] : [`If the other side is a Cairn, --deltas may replace up to ${size(bytes)} with patches`]
}

function earlierManifest({ since }: ExportFlags, terminal: Terminal): string | undefined {
  if (since === undefined) return undefined
  const given = resolve(terminal.folder, since)
  const manifest = given.endsWith(MANIFEST_NAME) ? given : join(given, MANIFEST_NAME)
  return existsSync(manifest) ? manifest : undefined
}

async function selectionOf(flags: ExportFlags, terminal: Terminal): Promise<RequestBodyOf<'POST /export'>> {
  const { since, package: packages } = flags
  const newChain = { packages, deltas: flags.deltas ? { crossed: [] } : undefined }
  if (since === undefined) return newChain
  const manifest = earlierManifest(flags, terminal)
  if (manifest !== undefined) {
    const { fleet, epoch, number, at, packages: before, deltas: inherited } = (await summarize(linesOf(manifest))).head
    if (packages && packages.join('\n') !== before.join('\n'))
      throw usageError('An increment has the same --package as the export before it')
    const deltas = (flags.deltas ?? inherited) ? { crossed: await crossedWith(linesOf(manifest)) } : undefined
    return { packages: before, deltas, since: { fleet, epoch, number, at } }
  }
  const moment = existsSync(resolve(terminal.folder, since)) ? undefined : momentIn(since)
  if (moment === undefined) throw usageError(`--since ${since} is neither a moment nor the folder of a complete export`)
  return { ...newChain, since: moment }
}

/** A file that the registry refuses does not stop the others. A registry that does not answer, or a full disk, does. */
async function downloadFiles(folder: ExportFolder, { bytes }: ExportSummary, terminal: Terminal): Promise<void> {
  const shown = progress('export', bytes, terminal)
  const files = filesIn(folder.manifest)
  let done = 0
  let failed = 0
  const work = async () => {
    for await (const { repository, file, publishedAt } of files) {
      try {
        await folder.addFile(repository, file, publishedAt)
      } catch (error) {
        if (!(error instanceof RegistryError && ['missing', 'forbidden', 'corrupt'].includes(error.kind))) throw error
        terminal.err.write(`${printable(`${repository}/${file.path}`)}: ${error.message}\n`)
        failed++
      }
      done += file.size
      shown.at(done)
    }
  }
  const results = await Promise.allSettled(Array.from({ length: AT_ONCE }, work))
  shown.end()
  for (const result of results) if (result.status === 'rejected') throw result.reason
  if (failed > 0)
    throw new RegistryError('missing', `The export lacks files: ${failed}. Repeat the command to continue`)
}

async function* filesIn(manifest: string) {
  for await (const { line } of linesOf(manifest))
    if (line.kind === 'version')
      for (const file of line.files)
        yield { repository: line.repository, name: line.package, file, publishedAt: new Date(line.published_at) }
}

function linesOf(manifest: string): AsyncIterable<ReadLine> {
  return readManifest(createReadStream(manifest))
}
