/** GET {search} and {autocomplete}: what clients show when a user looks for a package. */
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { AT, registrationUrl } from './address.js'
import { isVisible } from './entry.js'
import { knownVersions, noPackage } from './known.js'
import { idOf } from './name.js'
import { type FoundPackage, parseSearch, searchPackages } from './search.js'
import { keyOf } from './version.js'

const NO_STORE = { 'cache-control': 'no-store' }

export async function search(call: RouteCall<unknown>): Promise<Reply> {
  const asked = parseSearch(new URLSearchParams(call.request.query))
  const { total, found } = await searchPackages(call, asked)
  const registration = asked.semver2 ? AT.registration : AT.oldRegistration
  return json({ totalHits: total, data: found.map((one) => resultOf(call, one, registration)) }, 200, NO_STORE)
}

/** `q`: ids that contain the text, those that begin with it first. `id`: the versions of a package. */
export async function autocomplete(call: RouteCall<unknown>): Promise<Reply> {
  const query = new URLSearchParams(call.request.query)
  const asked = parseSearch(query)
  const id = query.get('id')
  if (id !== null) return json({ data: await versionsOf(call, idOf(id), asked) }, 200, NO_STORE)
  const word = asked.query.replaceAll('"', '').trim()
  const { total, found } = await searchPackages(call, { ...asked, query: word === '' ? '' : `id:"${word}"` })
  return json({ totalHits: total, data: found.map(({ entry }) => entry.id) }, 200, NO_STORE)
}

async function versionsOf(call: RouteCall<unknown>, id: string, asked: ReturnType<typeof parseSearch>) {
  if (!call.may('read', id)) throw noPackage(id)
  const visible = (await knownVersions(call, id)).filter(({ entry }) => isVisible(entry, asked))
  return visible.map(({ entry }) => entry.version)
}

function resultOf(call: RouteCall<unknown>, { entry, versions }: FoundPackage, at: string) {
  const { dependencyGroups: _, releaseNotes: _notes, listed: _listed, passedProperties: _passed, ...fields } = entry
  const url = registrationUrl(call, entry.id, at)
  return {
    ...fields,
    '@id': `${url}/index.json`,
    '@type': 'Package',
    registration: `${url}/index.json`,
    versions: versions.map((version) => ({ '@id': `${url}/${keyOf(version)}.json`, version })),
  }
}
