/**
 * Finds out whether a forge's archive may differ from the clone that a client would make. The archive lacks submodules and the files that
 * are marked `export-ignore`, has other text in those marked `export-subst`, and may have pointers in place of files in Git LFS. Since it
 * cannot show what is missing, only the names that modules do not read are taken as harmless: tests, examples, documentation and hidden
 * files, unless the module reaches for them (quiet-reads.ts). This file reads only the archive; forge-check.ts asks the forge.
 */
import { collect } from '../../protocol/runtime/chunks.js'
import type { StreamedFile } from '../archive/tar-files.js'
import { quoted } from '../text/quoted.js'
import { lastSegment } from './name.js'
import { QuietReads, stepsOf } from './quiet-reads.js'

export const ATTRIBUTES = '.gitattributes'
const LFS_POINTER = /^version https:\/\/\S+\r?\n(?:ext-.*\n)*oid sha256:[0-9a-f]{64}\r?\nsize \d/
const LONGEST_POINTER = 1024
const ALL_BYTES = 256 * 1024
const CONFIGURATION_BYTES = 1024 * 1024
const MOST_RULES = 500
/** Git tells capitals apart, so `license*` also matches `license_manager.tf`, and `LICENSE*` does not. */
const OPEN_ENDED = /(?:^|\/)[a-z][^./]*\*$/
const ASIDE = /^(?:tests?|examples?|docs?|\.[^/]+)$/i
const NOT_READ = /^(?:readme|changelog|licen[sc]e|contributing|codeowners|(?:gnu)?makefile|renovate\.json)|\.md$/i
const CONFIGURATION = /\.(?:tf|tofu)(?:\.json)?$/

export class CloneDifferences {
  #reason: string | undefined
  #bytes = 0
  readonly #reads = new QuietReads()
  /** The patterns of the rules that seem harmless. */
  readonly #leftOut = new Set<string>()

  /** The first difference that may matter, as a part of a sentence. Call it after the whole archive has been read. */
  reason(): string | undefined {
    if (this.#reason !== undefined) return this.#reason
    if (this.#leftOut.size > MOST_RULES) return `its ${ATTRIBUTES} has too many rules to be checked`
    const read = [...this.#leftOut].find((pattern) => this.isReached(pattern))
    return read && `its ${ATTRIBUTES} leaves out or changes ${quoted(read)}, which the module may read`
  }

  /** Whether the module may read files at a path or pattern that belongs to tests, examples, documentation or hidden files. */
  isReached(pattern: string): boolean {
    const steps = stepsOf(pattern)
    return this.#reads.mayReach(pattern, steps.find((step) => ASIDE.test(step)) ?? steps.at(-1) ?? '')
  }

  readLink(path: string, target: string): void {
    const isToUnread = isUnread(stepsOf(target).join('/'))
    if (isToUnread && !isUnread(path.slice(path.indexOf('/') + 1))) this.#reads.add(target)
  }

  async read({ path, size, content }: StreamedFile): Promise<void> {
    const name = lastSegment(path)
    // The first folder is the forge's own.
    const inside = path.slice(path.indexOf('/') + 1)
    if (this.#reason !== undefined) return
    if (name !== ATTRIBUTES && name !== '.gitmodules') {
      const isUsed = CONFIGURATION.test(name) && !isAside(inside)
      if (size > (isUsed ? CONFIGURATION_BYTES : LONGEST_POINTER) || isHarmless(inside)) return
      const text = String(await collect(content))
      if (isUsed) this.#reads.addConfiguration(text)
      if (size <= LONGEST_POINTER && LFS_POINTER.test(text))
        this.#reason = `it has a pointer of Git LFS in place of ${quoted(inside)}`
      return
    }
    this.#bytes += size
    if (this.#bytes > ALL_BYTES) {
      this.#reason = `its ${name} is too long to be read`
      return
    }
    const [text, folder] = [String(await collect(content)), inside.slice(0, -name.length)]
    this.#reason = name === ATTRIBUTES ? exportRuleIn(text, folder) : firstReason(text, folder, submoduleIn)
    if (name === ATTRIBUTES)
      for (const line of text.split('\n')) {
        const { pattern } = ruleOf(line.trim()) ?? {}
        if (pattern !== undefined) this.#leftOut.add(folder + pattern)
      }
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
  const found = ruleOf(line)
  if (!found || isHarmless(folder + found.pattern)) return undefined
  return `its .gitattributes marks ${quoted(folder + found.pattern)} as ${found.rule}`
}

function ruleOf(line: string): { pattern: string; rule: string } | undefined {
  const [pattern = '', ...attributes] = line.split(/\s+/)
  const rule = attributes.find((one) => one === 'export-ignore' || one === 'export-subst')
  return rule === undefined || pattern.startsWith('#') ? undefined : { pattern, rule }
}

function isHarmless(pattern: string): boolean {
  return !CONFIGURATION.test(pattern) && isUnread(pattern) && (isAside(pattern) || !OPEN_ENDED.test(pattern))
}

export function isUnread(pattern: string): boolean {
  const steps = pattern.split('/').filter((step) => step !== '' && step !== '.')
  return isAside(pattern) || NOT_READ.test(steps.at(-1) ?? '')
}

/** Whether a path belongs to tests, examples, documentation or hidden files. */
export function isAside(path: string): boolean {
  return path.split('/').some((step) => ASIDE.test(step))
}
