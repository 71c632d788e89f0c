/**
 * GET /simple/{project}/, the page that installers read: HTML (PEP 503) or JSON (PEP 691, 700), with yanked versions (PEP 592), core
 * metadata (PEP 658, 714), provenance (PEP 740) and the status of the project (PEP 792). Files are streamed in order of publication.
 */
import { setImmediate } from 'node:timers/promises'
import type { Package } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RenderedIndex, RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { escapeHtml } from '../text/html.js'
import { type ListedDistribution, listDistributions } from './entry.js'
import { normalName } from './name.js'
import { API_VERSION, formFor, isJson, META, redirectTo, type SimpleForm } from './simple-form.js'
import { isQuarantined, type ProjectStatus, readStatus } from './status.js'

type ProjectCall = RouteCall<{ name: string }>

/** The number of versions written before other requests get their turn. */
const TURN = 200

export async function readProject(call: ProjectCall): Promise<Reply> {
  const name = normalName(call.params.name)
  if (name !== call.params.name) return redirectTo(call, 2, `simple/${encodePath(name)}/`)
  const form = formFor(call.request)
  return call.index(name, form, () => render(call, name, form))
}

/** Redirects a URL without a trailing slash, or with another spelling of the name. */
export async function moveToProject(call: ProjectCall): Promise<Reply> {
  return redirectTo(call, 1, `simple/${encodePath(normalName(call.params.name))}/`)
}

export function noProject(name: string, { key }: Repository): RegistryError {
  return new RegistryError('missing', `There is no project ${name} in ${key}`)
}

/** The URL of a file's provenance. */
function provenanceUrl(base: string, { path, file }: ListedDistribution): string {
  const [name = '', version = ''] = path.split('/')
  return `${base}/integrity/${encodePath(`${name}/${version}/${file}`)}/provenance`
}

async function render(call: RouteCall<unknown>, name: string, form: SimpleForm): Promise<RenderedIndex> {
  const entry = await call.repository.package(name)
  if (!entry || (entry.versions === 0 && !isQuarantined(entry.meta))) throw noProject(name, call.repository)
  return {
    contentType: form,
    body: isJson(form) ? jsonParts(call, entry) : htmlParts(call, entry),
    modified: entry.modified,
    headers: { vary: 'accept' },
  }
}

async function* jsonParts(
  { repository, base }: RouteCall<unknown>,
  { name, meta }: Package,
): AsyncGenerator<string, void, undefined> {
  const status = readStatus(meta)
  const beginning = { meta: { 'api-version': API_VERSION }, name, ...(status && { 'project-status': status }) }
  yield `${JSON.stringify(beginning).slice(0, -1)},"files":[`
  const versions: string[] = []
  let isFirst = true
  for await (const version of repository.versions(name)) {
    versions.push(version.version)
    for (const file of listDistributions(version)) {
      yield (isFirst ? '' : ',') + JSON.stringify(jsonFile(file, base))
      isFirst = false
    }
    if (versions.length % TURN === 0) await setImmediate()
  }
  yield `],"versions":${JSON.stringify(versions)}}`
}

function jsonFile(file: ListedDistribution, base: string) {
  const { path, hashes, metadata, yanked, requiresPython, size, hasProvenance } = file
  const core = typeof metadata === 'string' ? { sha256: metadata } : metadata === true
  return {
    filename: file.file,
    url: `${base}/${encodePath(path)}`,
    // Pipenv locks every hash that it sees, and pip refuses MD5 there.
    hashes: { ...hashes, ...(hashes.sha256 !== undefined && { md5: undefined }), ...file.unchecked },
    ...(requiresPython === undefined ? {} : { 'requires-python': requiresPython }),
    'core-metadata': core,
    'data-dist-info-metadata': core,
    ...(size === undefined ? {} : { size }),
    ...(file.isUndated ? {} : { 'upload-time': file.uploaded }),
    yanked: yanked === undefined ? false : yanked || true,
    provenance: hasProvenance ? provenanceUrl(base, file) : null,
  }
}

async function* htmlParts(
  { repository, base }: RouteCall<unknown>,
  { name, meta }: Package,
): AsyncGenerator<string, void, undefined> {
  const title = `Links for ${escapeHtml(name)}`
  yield `<!DOCTYPE html>\n<html>\n<head>${META}${statusTags(readStatus(meta))}<title>${title}</title></head>\n<body>\n<h1>${title}</h1>\n`
  let count = 0
  for await (const version of repository.versions(name)) {
    for (const file of listDistributions(version)) yield htmlFile(file, base)
    if (++count % TURN === 0) await setImmediate()
  }
  yield '</body>\n</html>\n'
}

function htmlFile(file: ListedDistribution, base: string): string {
  const { path, metadata, yanked, requiresPython, hasProvenance } = file
  const core = typeof metadata === 'string' ? `sha256=${metadata}` : metadata && 'true'
  const attributes: [string, string | undefined][] = [
    ['href', `${base}/${encodePath(path)}${fragment(file)}`],
    ['data-requires-python', requiresPython],
    ['data-core-metadata', core],
    ['data-dist-info-metadata', core],
    ['data-yanked', yanked],
    ['data-provenance', hasProvenance ? provenanceUrl(base, file) : undefined],
  ]
  const written = attributes.flatMap(([name, value]) => (value === undefined ? [] : [`${name}="${escapeHtml(value)}"`]))
  return `<a ${written.join(' ')}>${escapeHtml(file.file)}</a><br>\n`
}

/** The URL of a file can carry one hash. */
function fragment({ hashes, unchecked = {} }: ListedDistribution): string {
  const name = PREFERRED_FIRST.find((each) => hashes[each] !== undefined)
  const hash = name === undefined ? Object.entries(unchecked)[0] : [name, hashes[name]]
  return hash ? `#${hash.join('=')}` : ''
}

const PREFERRED_FIRST = ['sha256', 'sha512', 'sha1', 'md5'] as const

function statusTags(known: ProjectStatus | undefined): string {
  const said = { 'project-status': known?.status, 'project-status-reason': known?.reason }
  return Object.entries(said)
    .flatMap(([name, value]) =>
      value === undefined ? [] : [`<meta name="pypi:${name}" content="${escapeHtml(value)}">`],
    )
    .join('')
}
