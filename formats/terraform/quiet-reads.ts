/**
 * The places where a module reads files without failing if they are missing: through a link, or with `fileset` and its like. A plan then
 * simply lacks resources, so even documentation and examples matter there. Paths are taken from the quoted texts of one line, and are not
 * evaluated.
 */
import { matches } from '../../protocol/runtime/glob.js'

const QUIET = /\b(?:fileset|fileexists)\(|\bsource_dir\b|\b(?:try|can)\(.{0,200}\b(?:template)?file\w{0,20}\(/
const [LONGEST_LINE, MOST_READS, MOST_STEPS] = [1000, 200, 10]

export class QuietReads {
  /** Each read is a list of names, which may have wildcards. */
  readonly #reads = new Map<string, string[]>()

  addConfiguration(text: string): void {
    for (const whole of text.split('\n')) {
      const line = whole.slice(0, LONGEST_LINE)
      if (!line.includes('path.module') || !QUIET.test(line)) continue
      const call = line.slice(line.search(QUIET))
      const plain = call.replace(/\$\{path\.module\}/g, '').replace(/\$\{[^}]{0,200}\}/g, '*')
      const texts = plain.split('"').filter((_, at) => at % 2 === 1)
      this.add([...texts, line.includes('source_dir') ? '**' : ''].join('/'))
    }
  }

  add(path: string): void {
    const steps = this.#reads.size < MOST_READS ? stepsOf(path).slice(0, MOST_STEPS) : ['**']
    this.#reads.set(steps.join('/'), steps)
  }

  /** `pattern`: a path, or a pattern of .gitattributes. `name`: the step of it that seems dispensable, such as `docs` or `*.md`. */
  mayReach(pattern: string, name: string): boolean {
    const anchors = pattern.replace(/\/$/, '').includes('/') ? stepsOf(pattern) : undefined
    return [...this.#reads.values()].some((steps) => {
      const named = steps.filter((step) => !step.includes('*'))
      if (named.some((step) => matches(name, step))) return true
      const isElsewhere = anchors && named[0] !== undefined && !anchors.includes(named[0]) && !anchors.includes('**')
      // Hidden files count only if the module names them.
      if (isElsewhere || name.startsWith('.')) return false
      return steps.some((step) => matches(step, name) || matches(name, step))
    })
  }
}

export function stepsOf(path: string): string[] {
  return path.split('/').filter((step) => step !== '' && step !== '.' && step !== '..')
}
