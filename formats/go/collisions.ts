/** Finds files that would be the same file, or a file and a folder at once, on a file system that ignores case (golang.org/x/mod/zip). */
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { quoted } from '../text/quoted.js'

export class Collisions {
  readonly #budget = new Budget('The module', { 'files and folders': 250_000, 'characters in paths': 32_000_000 })
  readonly #known = new Map<string, { path: string; isFolder: boolean }>()

  /** Returns the problem that a path causes together with the previous ones, or undefined. Also checks the folders in the path. */
  fault(path: string, isFolder: boolean): string | undefined {
    const folded = foldCase(path)
    const other = this.#known.get(folded)
    if (!other) {
      this.#budget.spend('files and folders')
      this.#budget.spend('characters in paths', path.length)
      this.#known.set(folded, { path, isFolder })
    } else if (other.path !== path)
      return `has files that differ only by case: ${quoted(other.path)} and ${quoted(path)}`
    else if (other.isFolder !== isFolder) return `has an entry that is file and folder: ${quoted(path)}`
    else if (!isFolder) return `has two files of one name: ${quoted(path)}`
    // The parents of a known folder have already been checked.
    else return undefined
    const slash = path.lastIndexOf('/')
    return slash < 0 ? undefined : this.fault(path.slice(0, slash), true)
  }
}

/** Gives equal results for texts that are equal under Unicode's simple case folding. */
function foldCase(text: string): string {
  if (!/[^\0-@[-\x7f]/.test(text)) return text
  return Array.from(text, foldCharacter).join('')
}

/** Its capital is I, but it is not equal to i. */
const DOTLESS_I = '\u0131'

function foldCharacter(character: string): string {
  if (character === DOTLESS_I) return character
  return simpleMapping(
    simpleMapping(character, character.toUpperCase()),
    simpleMapping(character, character.toUpperCase()).toLowerCase(),
  )
}

/** Simple case mappings are those to a single character. */
function simpleMapping(character: string, mapped: string): string {
  return Array.from(mapped).length === 1 ? mapped : character
}
