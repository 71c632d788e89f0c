/**
 * Finds out whether a forge's archive may differ from the clone that a client would make. The archive lacks submodules and the files that
 * are marked `export-ignore`, has other text in those marked `export-subst`, and may have pointers in place of files in Git LFS. Since it
 * cannot show what is missing, only the names that modules do not read are taken as harmless: tests, examples, documentation and hidden
 * files. This file reads only the archive; forge-check.ts asks the forge.
 */
import { collect } from '../../protocol/runtime/chunks.js'
import type { StreamedFile } from '../archive/tar-files.js'
import { quoted } from '../text/quoted.js'
import { lastSegment } from './name.js'

export const ATTRIBUTES = '.gitattributes'
const LFS_POINTER = /^version https:\/\/\S+\r?\n(?:ext-.*\n)*oid sha256:[0-9a-f]{64}\r?\nsize \d/
const LONGEST_POINTER = 1024
const ALL_BYTES = 256 * 1024
const ASIDE = /^(?:tests?|examples?|docs?|\.[^/]+)$/i
const NOT_READ = /^(?:readme|changelog|licen[sc]e|contributing|codeowners|(?:gnu)?makefile|renovate\.json)|\.md$/i
const CONFIGURATION = /\.(?:tf|tofu)(?:\.json)?$/

export class CloneDifferences {
  /** The first difference that may matter, as a part of a sentence. */
  reason: string | undefined
  #bytes = 0

  async read({ path, size, content }: StreamedFile): Promise<void> {
    const name = lastSegment(path)
    // The first folder is the forge's own.
    const inside = path.slice(path.indexOf('/') + 1)
    if (this.reason !== undefined) return
    if (name !== ATTRIBUTES && name !== '.gitmodules') {
      if (size <= LONGEST_POINTER && !isHarmless(inside) && LFS_POINTER.test(String(await collect(content))))
        this.reason = `it has a pointer of Git LFS in place of ${quoted(inside)}`
      return
    }
    this.#bytes += size
    if (this.#bytes > ALL_BYTES) {
      this.reason = `its ${name} is too long to be read`
      return
    }
    const [text, folder] = [String(await collect(content)), inside.slice(0, -name.length)]
    this.reason = name === ATTRIBUTES ? exportRuleIn(text, folder) : firstReason(text, folder, submoduleIn)
  }
}

/** The first rule in a folder's .gitattributes that may matter, as a part of a sentence. */
export function exportRuleIn(attributes: string, folder: string): string | undefined {
  return firstReason(attributes, folder, exportRuleOf)
}

function firstReason(text: string, folder: string, reasonIn: typeof submoduleIn): string | undefined {
  let reason: string | undefined
  for (const line of text.split('\n')) reason ??= reasonIn(line.trim(), folder)
  return reason
}

function submoduleIn(line: string, folder: string): string | undefined {
  const path = /^path\s*=(.*)/.exec(line)?.[1]?.trim()
  // Git reads only the file at the top.
  return path && folder === '' && !isHarmless(path) ? `it lacks the Git submodule ${quoted(path)}` : undefined
}

function exportRuleOf(line: string, folder: string): string | undefined {
  const [pattern = '', ...attributes] = line.split(/\s+/)
  const rule = attributes.find((one) => one === 'export-ignore' || one === 'export-subst')
  if (rule === undefined || pattern.startsWith('#') || isHarmless(folder + pattern)) return undefined
  return `its .gitattributes marks ${quoted(folder + pattern)} as ${rule}`
}

function isHarmless(pattern: string): boolean {
  return !CONFIGURATION.test(pattern) && isUnread(pattern)
}

export function isUnread(pattern: string): boolean {
  const steps = pattern.split('/').filter((step) => step !== '' && step !== '.')
  return isAside(pattern) || NOT_READ.test(steps.at(-1) ?? '')
}

/** Whether a path belongs to tests, examples, documentation or hidden files. */
export function isAside(path: string): boolean {
  return path.split('/').some((step) => ASIDE.test(step))
}
