/** What the formats say about imports (`Format.imports`), for the sources that find several formats. */
import { formats } from '../../../formats/index.js'
import type { Format } from '../../../protocol/format/format.js'
import type { ImportSupport } from '../../../protocol/format/imported-file.js'
import type { ProductSupport } from '../../../protocol/format/imported-products.js'
import { aliasedFormatName } from '../../../protocol/format/own-name.js'

export interface FormatWithImports {
  format: Format
  imports: ImportSupport
}

/** Loads what every format says. A module that fails here stops only imports into its own format, which load it again (destination.ts). */
export function loadImports(known: readonly Format[] = formats): Promise<FormatWithImports[]> {
  const load = async (format: Format) => format.imports?.()
  return Promise.all(known.map(async (format) => ({ format, imports: (await load(format).catch(() => ({}))) ?? {} })))
}

/** How other products name and store the formats. A format that Cairn does not have gets the defaults. */
export class ProductFormats {
  readonly all: readonly FormatWithImports[]

  constructor(all: readonly FormatWithImports[]) {
    this.all = all
  }

  static async load(): Promise<ProductFormats> {
    return new ProductFormats(await loadImports())
  }

  of(name: string): ProductSupport {
    return this.#find(name)?.imports.products ?? {}
  }

  /** Cairn's name for what a product calls a format. Returns any other word as it is. */
  ownName(product: 'artifactory' | 'nexus', given: string): string {
    const named =
      this.#find(given) ?? this.all.find(({ imports }) => imports.products?.[product]?.names?.includes(given))
    return (
      named?.format.name ??
      aliasedFormatName(
        this.all.map(({ format }) => format),
        given,
      )
    )
  }

  /** Whether an index of the format names all packages of a repository. */
  hasCommonIndex(name: string): boolean {
    return this.#find(name)?.format.indexSets !== undefined
  }

  /** The addresses of a repository below /artifactory/, first the one that clients are configured with. */
  artifactoryRoots(name: string, key: string): string[] {
    const tree = `${encodeURIComponent(key)}/`
    const api = `api/${this.#find(name)?.format.alias ?? name}/${tree}`
    return this.of(name).artifactory?.roots?.({ api, tree }) ?? [api, tree]
  }

  #find(name: string): FormatWithImports | undefined {
    return this.all.find(({ format }) => format.name === name)
  }
}

/** The upstream of a remote repository here, for the one that a product was given. */
export function upstreamFor({ upstreamUrl }: ProductSupport, url: string | undefined): string | undefined {
  return url !== undefined && upstreamUrl ? upstreamUrl(url) : url
}
