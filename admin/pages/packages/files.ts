/** The files of a version, with their checksums. */
import { type Html, html } from '../../html.js'
import { numbers, pager, row, table } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import type { PageContext } from '../page.js'
import type { OpenPackage } from './head.js'

const SIGNATURE = /\.(?:asc|sig|prov|sigstore|sigstore\.json|intoto\.jsonl|attestation)$/

export function filesTab({ path: page, query }: PageContext, { version }: OpenPackage): Html {
  const { repository, files, id, files_next: next = null } = version
  const rows = files.map(({ path, names = [path], size, checksums, held }) =>
    row(
      held ? html`<a class="path" href="${address.files(repository, path)}">${names.join(', ')}</a>` : path,
      SIGNATURE.test(path) ? 'signature' : size === null ? '—' : bytes(size),
      html`<code class="sum">${checksums.sha256 ?? checksums.sha512 ?? checksums.sha1 ?? '—'}</code>`,
      held
        ? html`<span class="row-actions"><a href="${address.contents(repository, path)}" aria-label="Look inside ${path}">Look inside</a> <a href="${address.download(repository, path)}" download aria-label="Download ${path}">Download</a></span>`
        : 'fetched from the upstream when somebody asks for it',
    ),
  )
  return html`${table(['File', numbers('Size'), 'Checksum', ''], rows, 'There are no files that you may see.')}${pager(page, { tab: 'files', version: id }, { next }, query.get('after'))}`
}
