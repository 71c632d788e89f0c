/**
 * Finds out whether a forge's archive may differ from the clone that a client would make. The archive lacks submodules and the files that
 * are marked `export-ignore`, and has other text in those marked `export-subst`. Since it cannot show what is missing, only the names that
 * modules do not read are taken as harmless: tests, examples, documentation and hidden files.
 */
import { collect } from '../../protocol/runtime/chunks.js'
import type { StreamedFile } from '../archive/tar-files.js'
import { quoted } from '../text/quoted.js'
import { lastSegment } from './name.js'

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
    if (this.reason !== undefined || (name !== '.gitattributes' && name !== '.gitmodules')) return
    this.#bytes += size
    if (this.#bytes > ALL_BYTES) {
      this.reason = `its ${name} is too long to be read`
      return
    }
    // The first folder is the forge's own.
    const folder = path.slice(path.indexOf('/') + 1, -name.length)
    for (const line of String(await collect(content)).split('\n'))
      this.reason ??= (name === '.gitmodules' ? submoduleIn : exportRuleIn)(line.trim(), folder)
  }
}

function submoduleIn(line: string, folder: string): string | undefined {
  const path = /^path\s*=(.*)/.exec(line)?.[1]?.trim()
  // Git reads only the file at the top.
  return path && folder === '' && !isHarmless(path) ? `it lacks the Git submodule ${quoted(path)}` : undefined
}

function exportRuleIn(line: string, folder: string): string | undefined {
  const [pattern = '', ...attributes] = line.split(/\s+/)
  const rule = attributes.find((one) => one === 'export-ignore' || one === 'export-subst')
  if (rule === undefined || pattern.startsWith('#') || isHarmless(folder + pattern)) return undefined
  return `its .gitattributes marks ${quoted(folder + pattern)} as ${rule}`
}

function isHarmless(pattern: string): boolean {
  if (CONFIGURATION.test(pattern)) return false
  const steps = pattern.split('/').filter((step) => step !== '' && step !== '.')
  return isAside(pattern) || NOT_READ.test(steps.at(-1) ?? '')
}

/** Whether a path belongs to tests, examples, documentation or hidden files. */
export function isAside(path: string): boolean {
  return path.split('/').some((step) => ASIDE.test(step))
}
