/** Collects the providers and modules that a module and its submodules declare. Whatever was not understood is noted as a gap. */
import type { VersionDependency } from '../../protocol/format/facts.js'
import { isRefusedInput } from '../../protocol/format/imported-file.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { encodeFacts, KEPT_DEPENDENCIES } from '../text/facts.js'
import { quoted } from '../text/quoted.js'
import type { TerraformEntry } from './entry.js'
import { blocksOf, type HclBlock, readHcl } from './hcl.js'
import { lastSegment, packageIn } from './name.js'

const FILE_BYTES = 256 * 1024
const ALL_BYTES = 8 * 1024 * 1024
const MOST_GAPS = 5
const LONGEST_RANGE = 200
/** The blocks whose first label begins with the local name of a provider. */
const USING = ['provider', 'resource', 'data', 'ephemeral']
const BUILT_IN = 'terraform'

export class ModuleDependencies {
  readonly #found = new Map<string, VersionDependency>()
  readonly #gaps = new Set<string>()
  /** The local names of providers, each after the folder of its module. */
  readonly #declared = new Set<string>()
  readonly #used = new Set<string>()
  #bytes = 0

  wants(path: string, size: number): boolean {
    if (/(?:^|\/)(?:examples?|tests?|\.terraform)\//.test(path)) return false
    this.#bytes += size
    if (size <= FILE_BYTES && this.#bytes <= ALL_BYTES && !path.endsWith('.json')) return true
    this.#gaps.add(`its file ${quoted(path)} was not read`)
    return false
  }

  async read(path: string, content: Buffer): Promise<void> {
    if (pace.isDue) await pace.rest()
    try {
      this.#collect(readHcl(content.toString()), path.slice(0, path.lastIndexOf('/') + 1))
    } catch (error) {
      if (!isRefusedInput(error)) throw error
      this.#gaps.add(`its file ${quoted(path)} was not understood`)
    }
  }

  entry(): TerraformEntry {
    // Clients look for a provider that is used but not declared in the namespace hashicorp.
    for (const used of this.#used)
      if (!this.#declared.has(used)) this.#add(packageIn(`hashicorp/${lastSegment(used)}`, 'providers'))
    return { ...encodeFacts({ dependencies: [...this.#found.values()] }), gaps: [...this.#gaps].slice(0, MOST_GAPS) }
  }

  #collect(file: HclBlock, folder: string): void {
    for (const { head } of file.blocks) {
      const [type = ''] = head[1]?.split('_', 1) ?? []
      if (USING.includes(head[0] ?? '') && type !== BUILT_IN) this.#used.add(folder + type)
    }
    for (const required of blocksOf(file, 'terraform').flatMap((block) => blocksOf(block, 'required_providers'))) {
      for (const name of [...required.attributes.keys(), ...required.blocks.map(({ head }) => head[0])])
        this.#declared.add(folder + name)
      // Clients look for a provider without a source in the namespace hashicorp.
      for (const [type, [range]] of required.attributes)
        if (range !== undefined) this.#add(packageIn(`hashicorp/${type}`, 'providers'), range)
      for (const { head, attributes } of required.blocks) {
        const [source = `hashicorp/${head[0]}`] = attributes.get('source') ?? []
        this.#add(packageIn(source, 'providers'), attributes.get('version')?.[0])
      }
    }
    for (const { attributes } of blocksOf(file, 'module')) {
      const [source = ''] = attributes.get('source')?.[0]?.split('//', 1) ?? []
      if (source.startsWith('.')) continue
      this.#add(packageIn(source, 'modules')?.replace(/^[^/]+?__/, ''), attributes.get('version')?.[0])
    }
  }

  #add(name: string | undefined, range = ''): void {
    if (name === undefined) this.#gaps.add('it uses a source that is no address of a registry')
    else if (this.#found.size === KEPT_DEPENDENCIES || range.length > LONGEST_RANGE)
      this.#gaps.add('it has more or longer requirements than are recorded')
    else this.#found.set(`${name} ${range}`, { name, range, kind: 'runtime' })
  }
}
