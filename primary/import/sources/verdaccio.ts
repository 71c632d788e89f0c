/** Verdaccio, by its address or by its folder. Only the folder has uplinks, users and rights, and tells exactly what was published there. */
import { z } from 'zod'
import { npmItems, packument } from '../../../formats/npm/imported-index.js'
import { eachOf, optionList } from '../../../formats/text/inventory.js'
import type { Source, SourceAddress, SourceItem, SourceKind } from '../source.js'
import { ask, askIfOffered, probe } from './product/api.js'
import { verdaccioFolder } from './verdaccio/folder.js'

/** The web interface lists only what was published here, and only what anonymous visitors may see. */
const PUBLISHED = '-/verdaccio/data/packages'
/** This list heeds the credentials, and includes what was cached from uplinks. */
const STORED = '-/all?local=1'
const stored = z.looseObject({ _updated: z.literal(99_999) })
const fromPublicRegistry = z.union([
  z.object({ _npmOperationalInternal: z.object({}) }),
  z.object({
    dist: z.union([z.object({ signatures: z.array(z.unknown()) }), z.object({ 'npm-signature': z.string() })]),
  }),
])
const LOSSES = [
  'Uplinks, users and rights come only from its folder',
  'Packages that its .verdaccio-db.json does not list stay behind; import its folder, or name them with the option names=A,B',
  'Versions that it has cached are recognised only if the public registry has signed them; its folder tells them exactly',
]

export const verdaccio: SourceKind = {
  name: 'verdaccio',
  title: 'Verdaccio',
  async detect(place) {
    if (place.type === 'folder') return verdaccioFolder(place)
    // The ping is cheap, and the list is not.
    const isOwn = (await probe(place, '-/ping', z.object({}))) && (await probe(place, STORED, stored))
    return isOwn ? sourceAt(place) : undefined
  },
}

function sourceAt(place: SourceAddress): Source {
  return {
    repositories: async () => [
      { name: 'verdaccio', type: 'local', format: 'npm', settings: { hosts: ['*'] }, losses: LOSSES },
    ],
    items: () => itemsAt(place),
    read: (_, { path, location = path }) => place.http.bytes(location),
  }
}

async function* itemsAt(place: SourceAddress): AsyncIterable<SourceItem> {
  const { http } = place
  const { _updated: _, ...all } = await ask(http, STORED, stored)
  const published = (await askIfOffered(http, PUBLISHED, z.array(z.object({ name: z.string() })))) ?? []
  const names = new Set([...Object.keys(all), ...published.map(({ name }) => name), ...optionList(place, 'names')])
  yield* eachOf(http, names, async (name) => {
    const address = `./${encodeURIComponent(name).replace('%40', '@')}`
    const document = await ask(http, address, packument)
    const own = Object.entries(document.versions).filter(([, entry]) => !fromPublicRegistry.safeParse(entry).success)
    return npmItems(name, { ...document, versions: Object.fromEntries(own) }).map(({ item, tarball }) => ({
      ...item,
      location: `${address}/-/${tarball}`,
    }))
  })
}
