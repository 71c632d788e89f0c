/** GET /simple/: the list of all projects, read and written page by page, so that memory use does not grow with their number. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { packagesWithin } from '../search/packages.js'
import { escapeHtml } from '../text/html.js'
import { API_VERSION, formFor, isJson, META, redirectTo } from './simple-form.js'

const PAGE = 1000
const JSON_OPENING = `{"meta":{"api-version":"${API_VERSION}"},"projects":[`
const HTML_OPENING = `<!DOCTYPE html>\n<html>\n<head>${META}<title>Simple index</title></head>\n<body>\n`

export async function readRoot(call: RouteCall<unknown>): Promise<Reply> {
  const form = formFor(call.request)
  return {
    status: 200,
    headers: { 'content-type': form, vary: 'accept', 'cache-control': 'no-cache' },
    body: isJson(form) ? encoded(JSON_OPENING, jsonParts(call)) : encoded(HTML_OPENING, htmlParts(call)),
  }
}

export async function moveToRoot(call: RouteCall<unknown>): Promise<Reply> {
  return redirectTo(call, 0, 'simple/')
}

/** There is no page for people and no XML-RPC, which `pip search` uses. */
export async function readTop({ base }: RouteCall<unknown>): Promise<Reply> {
  throw new RegistryError('missing', `Installers look at ${base}/simple/; uploads go to ${base}/legacy/`)
}

async function* jsonParts(call: RouteCall<unknown>): AsyncGenerator<string, void, undefined> {
  let isFirst = true
  for await (const names of pages(call)) {
    const part = names.map((name) => JSON.stringify({ name })).join(',')
    yield isFirst ? part : `,${part}`
    isFirst = false
  }
  yield ']}'
}

async function* htmlParts(call: RouteCall<unknown>): AsyncGenerator<string, void, undefined> {
  for await (const names of pages(call))
    yield names.map((name) => `<a href="${encodeURIComponent(name)}/">${escapeHtml(name)}</a><br>\n`).join('')
  yield '</body>\n</html>\n'
}

/** Yields the names of projects that have versions and that the client may read. No page is empty. */
async function* pages(call: RouteCall<unknown>): AsyncGenerator<string[], void, undefined> {
  for await (const page of packagesWithin(call.repository, call.allowedPrefixes(), { atOnce: PAGE })) {
    call.request.signal.throwIfAborted()
    const names = page.filter(({ versions, name }) => versions > 0 && call.may('read', name)).map(({ name }) => name)
    if (names.length > 0) yield names
  }
}

/** The opening waits for the first page, so that a repository that cannot be read answers with an error instead of half a list. */
async function* encoded(opening: string, parts: AsyncIterable<string>): AsyncGenerator<Uint8Array, void, undefined> {
  let unsent = opening
  for await (const part of parts) {
    yield Buffer.from(unsent + part)
    unsent = ''
  }
}
