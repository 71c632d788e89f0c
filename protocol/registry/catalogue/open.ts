/** The catalogue of a running part, in a folder of its own. */
import type { Format } from '../../format/format.js'
import { errorFields, type Logger } from '../../process/observe/log.js'
import type { Lifetime } from '../../runtime/lifetime.js'
import { type CatalogueStore, LevelCatalogueStore, MemoryCatalogueStore } from '../../stores/catalogue-store.js'
import type { MetadataState } from '../../stores/metadata/state.js'
import type { Registry } from '../serving/registry.js'
import { Catalogue, type CatalogueOptions } from './catalogue.js'
import { searchForClient } from './client-search.js'

export interface OpenCatalogueParts {
  folder: string
  state: MetadataState
  registry: Pick<Registry, 'recorded' | 'search'>
  formats: readonly Format[]
  /** True while a node borrows its rows, which must not be read as a whole. The catalogue is made when they are replaced. */
  isPostponed?: () => boolean
  generation?: CatalogueOptions['generation']
  log: Logger
  life: Pick<Lifetime, 'onClose' | 'following'>
}

/** Returns at once with what the folder has. What is missing is read in the background. */
export async function openCatalogue(parts: OpenCatalogueParts): Promise<Catalogue> {
  const { folder, state, registry, formats, isPostponed = () => false, generation, log, life } = parts
  const store = await LevelCatalogueStore.open(folder).catch((error: unknown): CatalogueStore => {
    log.warn(errorFields(error), 'the catalogue for searches cannot be kept on the disk, and is made in memory')
    return new MemoryCatalogueStore()
  })
  const catalogue = new Catalogue({
    metadata: state,
    formats,
    store,
    isPostponed,
    generation,
    open: (record) => registry.recorded(record).held(),
    onError: (error, what) => log.warn({ what, ...errorFields(error) }, 'the catalogue for searches was not updated'),
  })
  registry.search = (...asked) => searchForClient(catalogue, ...asked)
  life.onClose(() => catalogue.close())
  life.following(() => catalogue.settled())
  state.onChange((change) => isPostponed() || catalogue.note(change))
  state.onTouched((scope, name) => isPostponed() || catalogue.notePackage(scope, name))
  state.onReplaced(() => isPostponed() || catalogue.start())
  if (!isPostponed()) catalogue.start()
  return catalogue
}
