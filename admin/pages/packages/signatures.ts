/** What the signature policy says about a version: who has signed it and from which source, or why it is not accepted. */
import type { z } from 'zod'
import { verdictShape } from '../../../protocol/rest/shapes/signatures.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, properties } from '../../table.js'
import type { PageContext } from '../page.js'
import type { PackageVersion } from './version.js'

export type VerdictJson = z.output<typeof verdictShape>

const TAGS = {
  verified: html`<span class="tag good">verified</span>`,
  missing: html`<span class="tag wait">not signed</span>`,
  failed: html`<span class="tag bad">not accepted</span>`,
  unchecked: html`<span class="tag">not checked</span>`,
}

/** undefined: no policy has a verdict. Nodes verify nothing, and have no such endpoint. */
export async function readVerdict(
  { rest, hasAccounts }: PageContext,
  version: PackageVersion,
): Promise<VerdictJson | undefined> {
  if (!hasAccounts || version.id === '') return undefined
  const path = api`/repositories/${version.repository}/version/signatures`
  const verdict = await rest
    .get(path, verdictShape, { package: version.package, version: version.id })
    .catch((error: unknown) => {
      if (!(error instanceof RegistryError)) throw error
    })
  return verdict && verdict.state !== 'unchecked' ? verdict : undefined
}

export function verdictTag({ state }: Pick<VerdictJson, 'state'>): Html {
  return TAGS[state]
}

export function verdictSection(verdict: VerdictJson): Html {
  // The files of a version usually come from one build.
  const signed = verdict.files.filter(({ state }) => state === 'verified')
  const builds = new Map(signed.map((one) => [JSON.stringify([one.signer, one.source, one.commit]), one]))
  const faults = verdict.files
    .filter(({ state }) => state !== 'verified')
    .map(({ sentence }) => html`<p>${sentence}.</p>`)
  return html`<section class="signatures"><h2>Signatures</h2>${faults}${[...builds.values()].map(buildFacts)}
<p class="note">Checked against the repository’s policy on ${moment(verdict.checked_at)}.</p></section>`
}

function buildFacts({ signer, issuer, source, commit, builder, logged_at }: VerdictJson['files'][number]): Html {
  const facts: [string, Content][] = [['Signed by', signer ?? '—']]
  if (issuer !== null) facts.push(['Issuer', issuer])
  if (source !== null) facts.push(['Source', linked(source)])
  if (commit !== null) facts.push(['Commit', html`<code class="sum">${commit}</code>`])
  if (builder !== null && builder !== signer) facts.push(['Builder', builder])
  if (logged_at !== null) facts.push(['Logged', moment(logged_at)])
  return properties(...facts)
}

export function linked(url: string): Content {
  return /^https?:\/\//.test(url) ? html`<a href="${url}" rel="noopener noreferrer nofollow">${url}</a>` : url
}
