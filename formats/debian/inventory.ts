/**
 * Lists another APT repository by its Packages and Sources files. The protocol has no list of suites, so they come from the administrator,
 * from the address, or from the server's page of the folder dists/.
 */

import type { Inventory, InventoryFile, OtherRegistry } from '../../protocol/format/inventory.js'
import { encodePath } from '../../protocol/http/path.js'
import { entriesIn } from '../../protocol/registry/kinds/list-entries.js'
import { easiestForm } from '../../protocol/registry/kinds/unpack-list.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { htmlTags } from '../text/html-tags.js'
import { listText, optionList, withFileTimes } from '../text/inventory.js'
import { filesInStanza } from './listed-files.js'
import { parseRelease } from './upstream.js'

const IN_SUITE = /\/dists\/([^/]+)\/$/
const LIST = /^(.*\/)?(Packages|Sources)(?:\.\w+)?$/
/** Plain text, gzip or xz. Other registries have a page called Packages, too. */
const LIST_START = /^(?:Package:|.\x8b|\xfd7zXZ)/
const FLAT_LISTS = ['Packages.gz', 'Packages', 'Packages.xz']

export const inventory: Inventory = {
  async repositories(registry) {
    const { url } = registry
    const name = new URL(at(registry, '')).pathname.split('/').at(-2) || 'debian-local'
    const losses: string[] = []
    const onOther = (folder: string) =>
      losses.push(
        `dists/${folder}/ has no Release file, and stays behind; if it has suites, name all with the option suites=A,${folder}/B`,
      )
    if ((await suitesOf(registry, onOther)).size > 0) return [{ url, name, losses }]
    const refusal = 'The server does not list its suites; name them with the option suites=A,B'
    return registry.isNamed ? [{ url, name, refusal }] : undefined
  },
  async *files(registry) {
    const suites = await suitesOf(registry)
    if (suites.size === 0) throw new RegistryError('upstream', 'The source has no Release file any more')
    for (const [suite, paths] of suites)
      for (const [list, forms] of byList(paths)) {
        const fields = suite === '' ? { suite } : { suite, component: list.split('/')[2] ?? '' }
        const files = await filesIn(registry, forms)
        const placed = files.map((file) => ({ ...file, fields, location: at(registry, encodePath(file.path)) }))
        yield* withFileTimes(registry, placed)
      }
  },
}

/**
 * The paths that the Release file of each suite names. A repository without suites has one with an empty name. `onOther` is called for each
 * folder of dists/ that is no suite.
 */
async function suitesOf(registry: OtherRegistry, onOther?: (folder: string) => void): Promise<Map<string, string[]>> {
  const named = [...optionList(registry, 'suites'), ...(IN_SUITE.exec(registry.url.pathname)?.slice(1) ?? [])]
  const suites = new Map<string, string[]>()
  for (const suite of named.length > 0 ? named : await foldersOfDists(registry)) {
    const paths = await namedByRelease(registry, `dists/${suite}/`)
    if (paths) suites.set(suite, paths)
    else if (named.length > 0) throw new RegistryError('missing', `The source has no suite ${suite}`)
    else onOther?.(suite)
  }
  const flat = named.length > 0 ? undefined : ((await namedByRelease(registry, '')) ?? (await bareList(registry)))
  return flat ? suites.set('', flat) : suites
}

async function foldersOfDists(registry: OtherRegistry): Promise<string[]> {
  // Servers answer 403 for a folder that they do not list.
  const page = await registry.document('dists/').catch((error) => {
    if (!(error instanceof RegistryError && error.kind === 'forbidden')) throw error
  })
  const links = [...htmlTags(page?.body.toString('utf8') ?? '', new Set(['a']))].map(
    ({ attributes }) => attributes.get('href') ?? '',
  )
  const paths = links.flatMap((href) =>
    page && URL.canParse(href, page.url.href) ? new URL(href, page.url).pathname : [],
  )
  return [...new Set(paths.flatMap((path) => /\/dists\/([\w.+~-]+)\/?$/.exec(path)?.[1] ?? []))]
}

async function namedByRelease(registry: OtherRegistry, folder: string): Promise<string[] | undefined> {
  for (const path of [`${folder}InRelease`, `${folder}Release`]) {
    const { body } = (await registry.document(at(registry, path))) ?? {}
    if (body && /^(?:SHA\d+|MD5Sum):/im.test(body.toString('latin1'))) return [...parseRelease(path, body).keys()]
  }
  return undefined
}

/** `dpkg-scanpackages` alone writes no Release file. */
async function bareList(registry: OtherRegistry): Promise<string[] | undefined> {
  for (const path of FLAT_LISTS) {
    const { body } = (await registry.document(path)) ?? {}
    if (body && LIST_START.test(body.toString('latin1', 0, 8))) return [path]
  }
  return undefined
}

/** The forms of each list of packages, by its path without compression. */
function byList(paths: readonly string[]): Map<string, { path: string }[]> {
  const lists = new Map<string, { path: string }[]>()
  for (const path of paths) {
    const [, folder = '', name] = LIST.exec(path) ?? []
    if (name !== undefined) lists.set(folder + name, [...(lists.get(folder + name) ?? []), { path }])
  }
  return lists
}

/** A Release file may name forms that the server does not have. The list is read to its end, so that its request ends. */
async function filesIn(registry: OtherRegistry, forms: readonly { path: string }[]): Promise<InventoryFile[]> {
  const form = easiestForm(forms)
  if (!form) throw new RegistryError('upstream', `The source has ${forms[0]?.path} in no form that Cairn can unpack`)
  try {
    const files: InventoryFile[] = []
    for await (const stanzas of entriesIn(listText(registry, at(registry, form.path)), { end: '\n\n' }))
      for (const stanza of stanzas) files.push(...filesInStanza(stanza))
    return files
  } catch (error) {
    if (!(error instanceof RegistryError && error.kind === 'missing') || forms.length === 1) throw error
    return filesIn(
      registry,
      forms.filter((other) => other !== form),
    )
  }
}

/** The address may be that of one suite. */
function at({ url }: OtherRegistry, path: string): string {
  return new URL(IN_SUITE.test(url.pathname) ? `../../${path}` : `./${path}`, url).href
}
