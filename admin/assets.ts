/**
 * The scripts and the style sheet of the console, served as separate files because the content security policy forbids inline
 * ones.
 */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import type { Reply } from '../protocol/http/reply.js'
import type { HttpRequest } from '../protocol/http/request.js'
import { COPY_SCRIPT } from './copy.js'
import { type AssetUrls, icon } from './layout.js'
import { OLD_LINKS_SCRIPT } from './old-links.js'
import { CLIENTS_SCRIPT } from './pages/client-tabs.js'
import { MEMBER_ORDER_SCRIPT } from './pages/repositories/member-order.js'
import { TABS_SCRIPT } from './pages/repositories/tabs.js'
import { PASSKEY_SCRIPT } from './passkeys.js'
import { SEARCH_SCRIPT } from './search-box.js'
import { STYLE } from './style/style.js'
import { UPLOAD_SCRIPT } from './upload-script.js'

const SCRIPT = 'text/javascript; charset=utf-8'
/** The console's own scripts. Each has its own scope. */
const OWN_SCRIPTS = [
  SEARCH_SCRIPT,
  OLD_LINKS_SCRIPT,
  PASSKEY_SCRIPT,
  COPY_SCRIPT,
  CLIENTS_SCRIPT,
  UPLOAD_SCRIPT,
  TABS_SCRIPT,
  MEMBER_ORDER_SCRIPT,
]

interface File {
  body: Uint8Array
  type: string
}

/**
 * Reads the scripts once. They are one file with htmx first: htmx looks at the page soon after it has run, and would do so without an
 * extension that arrives later.
 */
async function consoleScript(): Promise<Buffer> {
  const { resolve } = createRequire(import.meta.url)
  const libraries = await Promise.all(
    ['htmx.org/dist/htmx.min.js', 'htmx.org/dist/ext/hx-sse.min.js'].map((name) => readFile(resolve(name), 'utf8')),
  )
  return Buffer.from([...libraries, ...OWN_SCRIPTS.map((text) => `{${text}}`)].join(';\n'))
}

/** `serve` returns undefined for any path that is not an asset. */
export async function openAssets(): Promise<{ assets: AssetUrls; serve: (request: HttpRequest) => Reply | undefined }> {
  const script = await consoleScript()
  const files = new Map<string, File>([
    ['/admin/style.css', { body: Buffer.from(STYLE), type: 'text/css; charset=utf-8' }],
    ['/admin/icon.svg', { body: Buffer.from(icon()), type: 'image/svg+xml' }],
    ['/admin/console.js', { body: script, type: SCRIPT }],
  ])
  const address = (path: string) => `${path}?v=${digest(files.get(path)?.body ?? script)}`
  return {
    assets: {
      style: address('/admin/style.css'),
      script: address('/admin/console.js'),
      icon: address('/admin/icon.svg'),
    },
    serve: ({ path, query }) => {
      const file = files.get(path)
      // Only the URL with the hash of the current content may be cached forever.
      return file && reply(file, `${path}?${query}` === address(path))
    },
  }
}

function reply({ body, type }: File, current: boolean): Reply {
  return {
    status: 200,
    headers: {
      'content-type': type,
      'cache-control': current ? 'public, max-age=31536000, immutable' : 'no-cache',
      etag: `"${digest(body)}"`,
    },
    body,
  }
}

function digest(body: Uint8Array): string {
  return createHash('sha256').update(body).digest('hex').slice(0, 16)
}
