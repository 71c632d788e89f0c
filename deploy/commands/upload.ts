/** `cairn upload`: publishes files as the client of their format would. */

import { stat } from 'node:fs/promises'
import { basename, resolve } from 'node:path'
import type { Command } from 'commander'
import type { guideShape as UploadGuideShape } from '../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { printable } from '../client.js'
import { usageError } from '../exit-code.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { progress } from '../transfer/progress.js'
import { openFile } from '../transfer/put.js'
import type { PublishedFile } from '../transfer/upload.js'
import { clientCommand, repeatable } from './options.js'

type UploadGuide = ReturnType<typeof UploadGuideShape.parse>['upload']
type Fields = Record<string, string>

export function uploadCommand(terminal: Terminal): Command {
  return clientCommand('upload', 'publish packages or files without the client of their ecosystem')
    .argument('<repository>', 'repository to publish to')
    .argument('<file...>', 'files; those that describe others, such as POMs, are published first')
    .option('--field <name=value>', 'what the file does not tell, such as path=docs/; repeatable', repeatable)
    .action(async (repository: string, names: string[], flags: ClientFlags & { field?: string[] }) => {
      const typed = fieldsIn(flags.field ?? [])
      const files = names.map((name) => resolve(terminal.folder, name))
      // Nothing is published if a file is missing.
      for (const file of files) await (await openFile(file)).close()
      // Loaded only here, so that other commands start quickly.
      const { guideShape } = await import('../../protocol/rest/shapes/records.js')
      const { uploadFile } = await import('../transfer/upload.js')
      const client = await connect(flags, terminal)
      const { upload } = guideShape.decode(await client.call('GET /repositories/{key}/guide', { key: repository }))
      checkFields(typed, upload)

      const done: ({ file: string } & Pick<PublishedFile, 'published' | 'quarantine_reason'>)[] = []
      const companions: NonNullable<PublishedFile['companions']>[] = []
      try {
        for (const file of inOrder(files, upload)) {
          const name = basename(file)
          const told = companions.findLast(({ prefix }) => name.startsWith(prefix))
          const shown = progress(name, (await stat(file)).size, terminal)
          const sent = await uploadFile(client, repository, file, { ...told?.fields, ...typed }, { at: shown.at })
            .catch((error: unknown) => {
              throw files.length > 1 ? naming(name, error) : error
            })
            .finally(() => shown.end())
          if (sent.companions) companions.push(sent.companions)
          // A primary of the previous version sends only the former name.
          const quarantineReason = sent.quarantine_reason ?? sent.held
          done.push({ file: name, published: sent.published, quarantine_reason: quarantineReason })
          if (!flags.json) print(terminal, flags, undefined, () => linesFor(name, sent.published, quarantineReason))
        }
      } finally {
        if (flags.json) print(terminal, flags, done, () => '')
      }
    })
}

function fieldsIn(texts: readonly string[]): Fields {
  return Object.fromEntries(
    texts.map((text) => {
      const [, name, value] = /^([^=]+)=(.*)$/s.exec(text) ?? []
      if (name === undefined || value === undefined) throw usageError(`--field takes name=value, not "${text}"`)
      return [name, value]
    }),
  )
}

function checkFields(typed: Fields, upload: UploadGuide): void {
  if (!upload) return
  const known = upload.fields.map(({ name }) => name)
  const unknown = Object.keys(typed).find((name) => !known.includes(name))
  if (unknown === undefined) return
  throw usageError(`There is no field "${unknown}" here; ${known.length > 0 ? `there is ${known.join(', ')}` : 'none'}`)
}

/** Sorts the files by the registry's list of extensions, which begins with those of files that describe others. */
function inOrder(files: readonly string[], upload: UploadGuide): string[] {
  const rank = (file: string) => upload?.endings.findIndex((ending) => file.endsWith(ending)) ?? 0
  return [...files].sort((a, b) => rank(a) - rank(b))
}

function linesFor(name: string, published: PublishedFile['published'], quarantineReason: string | undefined): string {
  const lines = published.map((one) => printable(`Published ${one.package} ${one.version}`.trim()))
  const text = lines.length > 0 ? lines.join('\n') : `Published ${name}`
  if (quarantineReason === undefined) return text
  return `${text}\nNobody can download it until it has been reviewed. ${printable(quarantineReason)}`
}

function naming(name: string, error: unknown): unknown {
  if (!(error instanceof RegistryError)) return error
  return new RegistryError(error.kind, `${name}: ${error.message}`, { cause: error, code: error.code })
}
